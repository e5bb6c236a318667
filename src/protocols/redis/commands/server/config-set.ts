// CONFIG SET name value [name value …]: sets all parameters or none. In a cluster, the leader of group 1 stores those that all nodes
// share (database/facade/settings/shared-settings.ts). The others belong to the node to which the client is connected.
import { machineOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { SETTINGS_KEY, decodeSettings, encodeSettings } from "../../../../database/facade/index";
import type { SetFailure } from "../../../../database/facade/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { versionBytes } from "../../../../storage/engine/index";
import { ERR_READ_ONLY_REPLICA } from "../../dispatch-errors";
import { ERR_SYNTAX, refusedParameter, unknownParameter } from "../../errors";
import type { ContextWith } from "../../table/context";
import type { Evaluation } from "../../table/command";
import { beforeUnkeyedChange } from "../unkeyed-rows";
import type { AllCoresContext } from "./all-cores";
import type { SharedChangeContext } from "../unkeyed-rows";

export type ConfigContext = AllCoresContext &
  SharedChangeContext &
  ContextWith<"awaitsAllNodes" | "homeNode", "broadcasts" | "database" | "fittingClients" | "nodeId">;

type Pair = readonly [name: ByteString, value: ByteString];
/** Finds the name of a parameter for the client's word. */
type Naming = (word: ByteString) => ByteString;

function pairsOf({ args }: ConfigContext, parameterOf: Naming): readonly Pair[] {
  const pairs: Pair[] = [];
  for (let i = 2; i + 1 < args.count; i += 2) pairs.push([parameterOf(args.string(i)), args.string(i + 1)]);
  return pairs;
}

function isStored({ server }: ConfigContext, [name, value]: Pair): boolean {
  const parameter = server.database.parameters.find(name);
  const fixed = parameter?.fixedBelow;
  if (fixed?.value === value.toLowerCase() && server.level.isKnown && server.level.current < fixed.level)
    return false;
  return server.database.sharedSettings.areStored && parameter?.isShared === true;
}

/** A node of an earlier release would stop at a value that it cannot take. */
function levelFailure(context: ConfigContext, pairs: readonly Pair[]): SetFailure | undefined {
  const { database, level } = context.server;
  const { parameters } = database;
  for (const [name] of pairs.filter((pair) => isStored(context, pair))) {
    const needed = parameters.find(name)?.fixedBelow?.level;
    if (needed !== undefined && !level.use(needed))
      return {
        name,
        problem: `this value needs cluster level ${needed}. Upgrade all nodes, then run: basalt upgrade finish`,
      };
  }
  return undefined;
}

/** Only the client's own node knows its limit on open files. */
function openFilesFailure(
  { connection, server }: ConfigContext,
  pairs: readonly Pair[],
): SetFailure | undefined {
  const { database, fittingClients, nodeId } = server;
  const { parameters } = database;
  if (machineOf(connection.homeNode ?? nodeId) !== machineOf(nodeId)) return undefined;
  const pair = pairs.find(([name]) => parameters.find(name)?.name === "maxclients");
  if (pair === undefined || Number(pair[1]) <= Math.max(fittingClients, parameters.settings.maxClients))
    return undefined;
  const problem = `The operating system is not able to handle the specified number of clients, try with ${fittingClients}`;
  return { name: pair[0], problem };
}

function errorOf({ name, problem }: SetFailure): string {
  return problem === undefined ? unknownParameter(name) : refusedParameter(name, problem);
}

/** Runs the command unless it stores a value. Errors need no leader either. */
function withoutLeader(context: ConfigContext, pairs: readonly Pair[]): boolean {
  const { args, reply, server } = context;
  const failure =
    args.count % 2 === 1
      ? undefined
      : (server.database.parameters.check(pairs) ?? openFilesFailure(context, pairs));
  if (args.count % 2 === 1) reply.error(ERR_SYNTAX);
  else if (failure !== undefined) reply.error(errorOf(failure));
  else if (pairs.some((pair) => isStored(context, pair))) return false;
  else {
    setOnHomeNode(context, pairs);
    reply.ok();
  }
  return true;
}

function* store(context: ConfigContext, pairs: readonly Pair[]): Steps {
  if (withoutLeader(context, pairs)) return;
  const { connection, reply, server, session } = context;
  if (server.placement.readOnly?.isAll === true) return reply.error(ERR_READ_ONLY_REPLICA);
  const failure = levelFailure(context, pairs);
  if (failure !== undefined) return reply.error(errorOf(failure));
  yield* beforeUnkeyedChange(context);
  const before = decodeSettings(yield* loaded(() => session.get(SETTINGS_KEY)));
  const changed = pairs
    .filter((pair) => isStored(context, pair))
    .map(([given, text]) => {
      const parameter = server.database.parameters.find(given)!;
      const { versionMs, versionCounter } = session.newVersion();
      const value = parameter.complete?.(text) ?? text;
      return { name: parameter.name, value, version: versionBytes(versionMs, versionCounter) };
    });
  const kept = before.filter((setting) => !changed.some(({ name }) => name === setting.name));
  session.put(SETTINGS_KEY, encodeSettings([...kept, ...changed]));
  const own = pairs.filter((pair) => !isStored(context, pair));
  session.announce((awaited) => {
    server.database.sharedSettings.changed(changed, awaited);
    if (own.length > 0) setOnHomeNode(context, own);
    connection.awaitsAllNodes = true;
  });
  reply.ok();
}

/** The values have been checked. All cores of the client's server take them. */
function setOnHomeNode({ connection, server }: ConfigContext, pairs: readonly Pair[]): void {
  const { homeNode } = connection;
  const { peers } = server.broadcasts;
  const machine = machineOf(homeNode !== undefined && peers.includes(homeNode) ? homeNode : server.nodeId);
  for (const core of peers.filter((node) => machineOf(node) === machine)) {
    server.broadcasts.tell(core, { kind: "ownSettings", pairs });
    connection.awaitsAllNodes = true;
  }
  if (machine === machineOf(server.nodeId)) server.database.parameters.set(pairs);
}

export function configSet(parameterOf: Naming = (word) => word): Evaluation<ConfigContext> {
  return {
    run: (context) => store(context, pairsOf(context, parameterOf)),
    withoutLeader: (context) => withoutLeader(context, pairsOf(context, parameterOf)),
  };
}
