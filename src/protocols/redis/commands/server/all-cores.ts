// The parts of commands that each core of a server does for itself. Arguments and results are plain data, because they cross processes.
import type { ByteString } from "../../../../base/primitives/index";
import { answerOf } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { HotKeys } from "../../accounting/hot-keys";
import type { HotKeyOptions } from "../../accounting/hot-keys";
import { isMeant } from "../../clients/client-filter";
import type { ClientFilter } from "../../clients/client-filter";
import { typeOf } from "../../clients/client-listing";
import type { ClientType } from "../../clients/client-listing";
import { shownClients } from "../../cluster/cores";
import type { CoreQuestion } from "../../cluster/cores";
import { ERR_CORE_SILENT } from "../../dispatch-errors";
import type { ContextWith, ServerServices } from "../../table/context";
import type { Redirected } from "../../tracking/tracking";
import { infoText } from "./info-report";
import type { KeyspaceFigures } from "./info-keyspace";

export type AllCoresContext = ContextWith<"peer", "answer" | "cores" | "ports">;

const PARTS = {
  info: (
    server,
    asked: {
      sections: ReadonlySet<string>;
      keyspace: readonly KeyspaceFigures[] | undefined;
      asMaster: boolean;
    },
  ) => infoText(server, asked.sections, asked.keyspace, asked.asMaster),
  listClients(server, { type, ids }: { type?: ClientType; ids?: readonly number[] }): ByteString {
    const clients = ids?.flatMap((id) => server.clients.get(id) ?? []) ?? shownClients(server);
    const meant = clients.filter((client) => !client.isClosed && typeOf(client) === (type ?? typeOf(client)));
    return meant.map((client) => `${client.listing}\n`).join("");
  },
  /** It counts the client `me`, but leaves it open for its reply. */
  killClients(server, { filter, me }: { filter: ClientFilter; me: number }): number {
    const nowMs = server.clock.wallMs();
    const meant = shownClients(server).filter(
      (client) => !client.isClosed && isMeant(client, filter, me, nowMs),
    );
    for (const client of meant) if (client.id !== me) client.cutOff();
    return meant.length;
  },
  unblock(server, { id, withError }: { id: number; withError: boolean }): number {
    const end = server.clients.get(id)?.unblock;
    end?.(withError);
    return end === undefined ? 0 : 1;
  },
  hasClient: (server, id: number) => server.clients.has(id),
  invalidate: (server, message: Redirected) => server.tracking.push(message),
  slowCommands: (server, count: number) => server.accounting.slowLog.newest(count),
  slowLogLength: (server) => server.accounting.slowLog.length,
  clearSlowLog: (server) => server.accounting.slowLog.clear(),
  /** These three return whether a session was active. */
  startHotKeys({ accounting, clock, random }, options: HotKeyOptions): boolean {
    if (accounting.hotKeys?.isActive === true) return true;
    accounting.hotKeys = new HotKeys(options, clock, random);
    accounting.tracksKeys = true;
    return false;
  },
  stopHotKeys({ accounting: { hotKeys } }): boolean {
    const wasActive = hotKeys?.isActive === true;
    hotKeys?.stop();
    return wasActive;
  },
  resetHotKeys({ accounting }): boolean {
    if (accounting.hotKeys?.isActive === true) return true;
    accounting.hotKeys = undefined;
    return false;
  },
  hotKeys: ({ accounting }) => accounting.hotKeys?.report() ?? null,
  denials: (server, count: number) => server.access.log.newest(count),
  clearDenials: (server) => server.access.log.clear(),
  resetStatistics: (server) => server.resetStatistics(),
} satisfies Record<string, (server: ServerServices, argument: never) => unknown>;

type Parts = typeof PARTS;

/** These are done only if every core has done them. The others report what the answering cores know. */
const CHANGES: readonly (keyof Parts)[] = [
  "killClients",
  "unblock",
  "clearSlowLog",
  "startHotKeys",
  "stopHotKeys",
  "resetHotKeys",
  "clearDenials",
  "resetStatistics",
];

export function answerForCore(server: ServerServices, { name, argument }: CoreQuestion): unknown {
  return PARTS[name as keyof Parts](server, argument as never);
}

/** Runs a part on all cores, and gives the results to `reply`. With one core, that happens within this call. */
export function onAllCores<Name extends keyof Parts>(
  { connection, server }: AllCoresContext,
  name: Name,
  argument: Parameters<Parts[Name]>[1],
  reply: (results: readonly ReturnType<Parts[Name]>[]) => void,
): void | Steps {
  const { cores } = server;
  const question = { name, argument };
  const finish = (results: readonly unknown[]): void =>
    reply((results.length > 0 ? results : [server.answer(question)]) as ReturnType<Parts[Name]>[]);
  // A transaction cannot wait. A cluster client uses the port of each core, and adds up the replies itself.
  const isOwnPort = (port: number): boolean =>
    port !== 0 && connection.peer.localAddress.endsWith(`:${port}`);
  if (
    cores === undefined ||
    connection.transaction.isRunning ||
    isOwnPort(server.ports.port) ||
    isOwnPort(server.ports.tlsPort)
  )
    return finish([]);
  return (function* (): Steps {
    const [results, isComplete] = yield* answerOf<[readonly unknown[], boolean]>((done) =>
      cores.ask(question, (...answer) => done(answer)),
    );
    if (isComplete || !CHANGES.includes(name)) finish(results);
    else connection.reply.error(ERR_CORE_SILENT);
  })();
}

export function sumOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}
