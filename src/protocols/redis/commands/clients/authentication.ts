// AUTH, HELLO, RESET and QUIT.
import { DEFAULT_USER } from "../../../../database/access/index";
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ipOf } from "../../access/command-audit";
import { noteFailedLogin } from "../../clients/denials";
import type { ContextWith } from "../../table/context";
import {
  ERR_CLIENT_NAME,
  ERR_HELLO_NO_AUTHENTICATION,
  ERR_NO_PASSWORD,
  ERR_PROTOCOL_INTEGER,
  ERR_PROTOCOL_VERSION,
  ERR_SYNTAX,
  ERR_WRONG_PASSWORD,
  helloSyntaxError,
} from "../../errors";
import { REDIS_VERSION } from "../../redis-version";
import { isMaster, isStandby } from "../cluster/replication";
import { writeReply } from "../nested-replies";
import { MODULE_LIST } from "../server/modules";
import { isPrintable } from "./connection-commands";
import type { DenialContext } from "../../clients/denials";

type LoginContext = DenialContext &
  ContextWith<
    "authenticated" | "id" | "mustAuthenticate" | "name" | "parser" | "peer",
    "evaluator" | "placement" | "scheduler" | "topology"
  >;

/** Longer names and passwords are refused without looking at them. */
const MAX_WORD_BYTES = 1024 * 1024;

function authenticate(context: LoginContext, userAt: number, passwordAt: number): boolean {
  const { args, connection, server } = context;
  if (Math.max(args.length(userAt), args.length(passwordAt)) > MAX_WORD_BYTES) return false;
  const name = userAt === 0 ? DEFAULT_USER : args.string(userAt);
  const user = server.access.users.get(name);
  const [password, ip] = [args.string(passwordAt), ipOf(connection)];
  if (user?.rules.accepts(password) !== true) {
    server.access.throttle.failed(name, ip, password);
    server.access.auditFailedLogin(name, "redis", ip);
    noteFailedLogin(connection, name);
    return false;
  }
  server.access.throttle.succeeded(name, ip);
  connection.user = user;
  connection.authenticated = true;
  connection.parser.setAuthenticated(true);
  return true;
}

/** After too many wrong passwords, a login waits for its turn, and then runs `again`. Returns undefined if it need not wait. */
function slowed(context: LoginContext, userAt: number, again: () => Steps | void): Steps | undefined {
  const { args, connection, server } = context;
  // EXEC cannot wait, and its client has logged in already.
  if (connection.transaction.isRunning || args.length(userAt) > MAX_WORD_BYTES) return undefined;
  const name = userAt === 0 ? DEFAULT_USER : args.string(userAt);
  const waitMs = (): number => server.access.throttle.waitMs(name, ipOf(connection));
  if (waitMs() === 0) return undefined;
  return (function* (): Steps {
    while (waitMs() > 0) yield* answerOf<void>((done) => void server.scheduler.after(waitMs(), done));
    yield* again() ?? [];
  })();
}

/** AUTH password | user password. */
export function auth(context: LoginContext): Steps | void {
  const { args, reply, server } = context;
  if (args.count > 3) return reply.error(ERR_SYNTAX);
  const hasUser = args.count === 3;
  if (!hasUser && server.access.users.defaultUser.rules.needsNoPassword) return reply.error(ERR_NO_PASSWORD);
  const waiting = slowed(context, hasUser ? 1 : 0, () => auth(context));
  if (waiting !== undefined) return waiting;
  if (authenticate(context, hasUser ? 1 : 0, args.count - 1)) reply.ok();
  else reply.error(ERR_WRONG_PASSWORD);
}

/** HELLO [protover [AUTH username password] [SETNAME clientname]]. */
export function hello(context: LoginContext): Steps | void {
  const { args, reply, connection, server } = context;
  let protocol: 2 | 3 = reply.protocol;
  if (args.count > 1) {
    const wanted = args.safeInteger(1);
    if (wanted === undefined && args.bigInteger(1) === undefined) return reply.error(ERR_PROTOCOL_INTEGER);
    if (wanted !== 2 && wanted !== 3) return reply.error(ERR_PROTOCOL_VERSION);
    protocol = wanted;
  }
  let userAt = 0;
  let nameAt = 0;
  for (let i = 2; i < args.count; i++) {
    const following = args.count - 1 - i;
    if (following >= 2 && args.isWord(i, "AUTH")) {
      userAt = i + 1;
      i += 2;
    } else if (following >= 1 && args.isWord(i, "SETNAME")) {
      nameAt = ++i;
    } else {
      return reply.error(helloSyntaxError(args.string(i)));
    }
  }
  const waiting = userAt > 0 ? slowed(context, userAt, () => hello(context)) : undefined;
  if (waiting !== undefined) return waiting;
  if (userAt > 0 && !authenticate(context, userAt, userAt + 1)) return reply.error(ERR_WRONG_PASSWORD);
  if (connection.mustAuthenticate) return reply.error(ERR_HELLO_NO_AUTHENTICATION);
  if (nameAt > 0) {
    const name = args.string(nameAt);
    if (!isPrintable(name)) return reply.error(ERR_CLIENT_NAME);
    connection.name = name;
  }
  reply.protocol = protocol;
  writeReply(reply, {
    server: "redis",
    version: REDIS_VERSION,
    proto: protocol,
    id: connection.id,
    mode: server.settings.clusterMode ? "cluster" : "standalone",
    role: isMaster(server) ? "master" : isStandby(server) ? "replica" : "slave",
    modules: MODULE_LIST,
  });
}

type ResetContext = ContextWith<
  "isSubscribed" | "protocol" | "push" | "replies" | "transaction",
  "subscriptions"
> &
  ContextWith<
    | "acceptsStaleReads"
    | "authenticated"
    | "author"
    | "dumpFileParts"
    | "id"
    | "isMonitor"
    | "name"
    | "noEvict"
    | "noTouch"
    | "seesAllShards"
    | "tracking"
    | "user"
    | "wantsDumpFile",
    "access" | "monitors" | "tracking"
  >;

/** RESET: puts the connection into the state of a new one. */
export function reset({ reply, connection, server }: ResetContext): void {
  connection.transaction.discard();
  server.subscriptions.removeAll(connection);
  connection.isSubscribed = false;
  server.monitors.remove(connection);
  server.tracking.disable(connection);
  connection.isMonitor = false;
  connection.noEvict = false;
  connection.noTouch = false;
  connection.acceptsStaleReads = false;
  connection.seesAllShards = false;
  connection.wantsDumpFile = false;
  connection.dumpFileParts = undefined;
  connection.replies.mode.set("on");
  connection.database = 0;
  connection.name = "";
  connection.user = server.access.users.defaultUser;
  connection.authenticated = server.access.users.areOptional;
  reply.protocol = 2;
  reply.simple("RESET");
}

export function quit({ reply, connection }: ContextWith<"closeAfterReply">): void {
  reply.ok();
  connection.closeAfterReply();
}
