// Decides how a node starts: alone, as a member of its cluster, or as a node that has to found or join one first.
//
// The data directory decides. Once it belongs to a cluster, --cluster and --join are only hints (nodes/member-search.ts).
import {
  BasaltError,
  HIGHEST_LEVEL,
  LOWEST_LEVEL,
  assert,
  coreOf,
  machineOf,
} from "../../../base/primitives/index";
import { DEFAULT_GRPC_PORT } from "../../../base/config/index";
import type { PortSetting, ServerConfig } from "../../../base/config/index";
import { Migration } from "../level/migration";
import type { OpenMeetingPort } from "../level/migration";
import { noteFoundedLevel } from "../level/node-level";
import { MIGRATION_WAITS } from "../level/old-releases";
import { storeNodes, storedNodes } from "../nodes/node-directory";
import type { Logger } from "../../../base/observability/index";
import { Founding, decodeClusterRecord, encodeClusterRecord } from "../../../raft/host/index";
import type { ClusterRecord } from "../../../raft/host/index";
import type { Storage } from "../../../storage/engine/index";
import type { NodeLevel } from "../level/node-level";
import { endpointOf } from "../addresses";
import { noteFirstFactor } from "../replicas/replica-rows";
import type { Surroundings } from "../surroundings";
import type { Introduce } from "../repair/release-request";
import { NewReplicas } from "../replicas/new-replicas";
import { joinCluster } from "./joining";
import type { Joined, JoiningOptions } from "./joining";
import { Rejoining, stoppedBeforeJoining } from "./rejoining";

const RECORD = "cluster";

/** The first members of the cluster by id. */
export type Addresses = ReadonlyMap<number, string>;

export type ClusterStart =
  /** The directory belongs to a cluster. */
  | {
      readonly kind: "member";
      readonly record: ClusterRecord;
      /** The cluster has never had another machine. */
      readonly isAlone: boolean;
      /** The directory is a checkpoint of another cluster's member. `restoring.ts` has to complete the new cluster. */
      readonly isRestoring?: boolean;
    }
  | { readonly kind: "founding"; readonly addresses: Addresses; readonly stored: ClusterRecord | undefined };

/** Runs a step that waits for other nodes without a timeout. The process can show the reason meanwhile. */
export type WhileWaiting = <T>(reason: string, step: () => Promise<T>) => Promise<T>;

const SILENTLY: WhileWaiting = (_, step) => step();
const JOINING_WAITS = "This node waits until its cluster can add it.";

export interface StartSurroundings extends Surroundings {
  readonly level: NodeLevel;
  /** Called only if the node may join a cluster. */
  readonly loadIntroduce: () => Promise<Introduce>;
  /** Called before a joining or a migration. Rejects if the options would make the start fail afterwards. */
  readonly checkStart?: (isAlone: boolean) => Promise<void>;
  /** Needed only to migrate the directory of a cluster's member. */
  readonly openMeetingPort?: OpenMeetingPort;
  /** The other nodes, if a repair has emptied the directory. The node then joins again, whatever its options say. */
  readonly returnsTo?: readonly string[] | undefined;
  /** Whether the operator wants the process to end. A wait without a timeout asks this. */
  readonly isStopping?: () => boolean;
  readonly whileWaiting?: WhileWaiting;
}

/**
 * Reads the directory's record. Without one, the node joins a cluster (--join), prepares to found one (--cluster), or is a
 * cluster of its own. A directory of an old release is migrated. Throws a BasaltError if the options do not fit the directory.
 */
export async function clusterStart(
  config: ServerConfig,
  surroundings: StartSurroundings,
): Promise<ClusterStart> {
  const { level, openMeetingPort, isStopping = () => false, whileWaiting = SILENTLY } = surroundings;
  const start = await decideStart(config, surroundings);
  if (start.kind === "founding" || level.stored >= LOWEST_LEVEL) return start;
  await surroundings.checkStart?.(start.isAlone);
  if (start.isAlone || start.isRestoring === true) {
    level.raise(level.highest);
  } else {
    assert(openMeetingPort !== undefined, "the members of an old cluster can meet");
    const migration = new Migration({
      ...surroundings,
      config,
      record: start.record,
      openMeetingPort,
      isStopping,
    });
    await whileWaiting(MIGRATION_WAITS, () => migration.run());
  }
  return start;
}

async function decideStart(config: ServerConfig, surroundings: StartSurroundings): Promise<ClusterStart> {
  const { nodeId, cluster, join } = config;
  const { storage } = surroundings;
  const isUsed = storage.groups().length > 0;
  const row = storage.readMetadata(RECORD);
  const record = row === undefined ? undefined : decodeClusterRecord(row);
  const isAlone = record !== undefined && hasAlwaysBeenAlone(record, storage, nodeId);
  const isOthers = join !== undefined || (cluster !== undefined && cluster.size > 1);
  if (record?.isFounded === true && !isCopy(record, storage, config, isAlone)) {
    refuseFewerCores(config, storage);
    if (isAlone) refuseFurtherMembers(config);
    else tellOtherShards(config, record, surroundings.logger);
    return { kind: "member", record, isAlone };
  }
  const { returnsTo, isStopping = () => false, whileWaiting = SILENTLY } = surroundings;
  if (returnsTo !== undefined && !isUsed) {
    const options = {
      ...(await joiningOptions(config, surroundings)),
      isReturning: true,
      givesUp() {
        if (isStopping()) throw stoppedBeforeJoining();
        return false;
      },
    };
    return memberOf(await whileWaiting(JOINING_WAITS, () => joinCluster(returnsTo, options)), storage);
  }
  if (cluster !== undefined && join !== undefined) {
    throw badOption(
      "--cluster founds a cluster, and --join adds a node to an existing one: use one of them.",
    );
  }
  if (config.rejoin === "yes" && !isUsed) {
    const addresses = otherAddressesOf(config);
    const options = { ...(await joiningOptions(config, surroundings)), isStopping };
    const joined = await whileWaiting(JOINING_WAITS, () => new Rejoining(options).run(addresses));
    if (joined !== undefined) return memberOf(joined, storage);
  }
  if (record?.isFounded === false) refuseOtherFounders(config, record);
  // A founded record is that of a copy here, and the data belong to it.
  if (isOthers && isUsed && record?.isFounded !== false) {
    throw badOption(
      `${config.dataDir} has the data of a node that runs alone. Start it without ${join === undefined ? "--cluster" : "--join"} and with --grpc-port, ` +
        "and let the other nodes join it (--join). Or choose an empty directory with --data-dir.",
    );
  }
  if (join !== undefined) {
    if (config.shards !== undefined && config.shards !== 1) {
      throw badOption(
        "The first members of the cluster have chosen the number of shards. Start this node without --shards.",
      );
    }
    return memberOf(await joinCluster([join], await joiningOptions(config, surroundings)), storage);
  }
  if (cluster !== undefined && !cluster.has(nodeId)) {
    throw badOption(`--cluster does not name node ${nodeId}: add it, or correct --node-id.`);
  }
  if (isOthers) {
    return { kind: "founding", addresses: cluster ?? new Map(), stored: record };
  }
  if (!isUsed && record === undefined) {
    surroundings.level.begin(HIGHEST_LEVEL);
    noteFoundedLevel(storage, HIGHEST_LEVEL);
    noteFirstFactor(config, storage, 1);
  }
  const isRestoring = record?.isFounded === true && !isAlone;
  const alone = new Founding({
    node: nodeId,
    incarnation: storage.incarnation,
    members: [nodeId],
    // --shards of a node alone is in the catalog only. The copy of a larger cluster's member keeps its groups.
    shards: isRestoring ? record.shards : 1,
    stored: undefined,
    sync: (founded) => {
      if (!isRestoring) syncRecord(storage, founded);
    },
  });
  return { kind: "member", record: alone.cluster!, isAlone: !isRestoring, isRestoring };
}

/** Throws a BasaltError if the options name no other node. */
function otherAddressesOf({ cluster, join, nodeId }: ServerConfig): readonly string[] {
  if (join !== undefined) return [join];
  const others = [...(cluster ?? [])].flatMap(([id, address]) => (id === nodeId ? [] : address));
  if (others.length > 0) return others;
  throw badOption("With --rejoin, an empty directory needs other nodes: give --cluster or --join.");
}

async function joiningOptions(
  config: ServerConfig,
  surroundings: StartSurroundings,
): Promise<JoiningOptions> {
  const port = grpcPortOf(config, false);
  if (port === "off") throw closedPort();
  if (surroundings.checkStart !== undefined) await surroundings.checkStart(false);
  return { ...surroundings, config, port, introduce: await surroundings.loadIntroduce() };
}

function memberOf(joined: Joined, storage: Storage): ClusterStart {
  storeNodes(storage, joined.nodes);
  syncRecord(storage, joined.record);
  if (joined.nextGroup > 0) new NewReplicas(storage).beginBelow(joined.nextGroup);
  return { kind: "member", record: joined.record, isAlone: false };
}

/** Like --cluster, --shards only matters to a new cluster. So the same command can start a node again. */
function tellOtherShards({ shards }: ServerConfig, record: ClusterRecord, logger: Logger): void {
  if (shards === undefined || shards === record.shards) return;
  logger.info(
    { shards: record.shards },
    `--shards ${shards} is ignored, because the cluster was founded with another number; \`basalt shards add\` adds one`,
  );
}

export function syncRecord(storage: Storage, record: ClusterRecord): void {
  storage.writeMetadata(RECORD, encodeClusterRecord(record));
}

/** Whether the node founded its cluster alone, and no other machine has joined it. */
function hasAlwaysBeenAlone({ founders }: ClusterRecord, storage: Storage, nodeId: number): boolean {
  const isFounder = founders.size === 1 && founders.has(nodeId);
  return isFounder && storedNodes(storage).every(({ node }) => machineOf(node) === nodeId);
}

/** The shards of the other cores would be missing. */
function refuseFewerCores({ nodeId, dataDir, core }: ServerConfig, storage: Storage): void {
  const own = storedNodes(storage).filter(({ node, isRemoved }) => !isRemoved && machineOf(node) === nodeId);
  const needed = Math.max(...own.map(({ node }) => coreOf(node)));
  if (needed > (core?.server.cores ?? 1))
    throw badOption(
      `${dataDir} has the data of ${needed} cores. Start it with --cores ${needed}, or with more.`,
    );
}

/**
 * This node has begun to found a cluster. The other first members may have completed it, because this node had synced the
 * record. So it must go on with the same members. Otherwise there could be two clusters.
 */
function refuseOtherFounders(config: ServerConfig, { founders, shards }: ClusterRecord): void {
  const { cluster, dataDir } = config;
  const expected = [...founders.keys()];
  const isSame = cluster?.size === expected.length && expected.every((id) => cluster.has(id));
  if (isSame && (config.shards ?? 1) === shards) return;
  throw badOption(
    `${dataDir} has begun to found a cluster of the nodes ${expected.join(", ")} with ${shards === 1 ? "one shard" : `${shards} shards`}. Start it with the same --cluster and --shards as before, or choose an empty directory.`,
  );
}

/**
 * Whether the directory was restored from a checkpoint. A node alone then founds a cluster of its own, so that nobody takes
 * it for the original. A member of a larger cluster does so only if the user asks for it.
 */
function isCopy(
  { incarnation }: ClusterRecord,
  storage: Storage,
  config: ServerConfig,
  isAlone: boolean,
): boolean {
  if (incarnation === storage.incarnation) return false;
  if (!isAlone) checkRestoring(config);
  return true;
}

/** Throws a BasaltError unless --cluster names only this node. By this, users say that they want a new cluster. */
function checkRestoring({ cluster, dataDir, nodeId }: ServerConfig): void {
  if (cluster?.size === 1 && cluster.has(nodeId)) return;
  throw badOption(
    `${dataDir} was restored from a checkpoint of a cluster's member. It has forgotten its latest votes, so it may not take part. ` +
      `If the cluster still works, remove node ${nodeId} (basalt raft remove ${nodeId}), and let it join again with an empty directory. ` +
      `If the cluster is lost, begin a new one with this data: start this node with --cluster ${nodeId}=HOST:PORT, which names no other node, and let the others join it with empty directories.`,
  );
}

/** --cluster is ignored once a cluster exists. But somebody who names other members expects another cluster. */
function refuseFurtherMembers({ cluster, nodeId, dataDir }: ServerConfig): void {
  if (cluster === undefined || cluster.size === 1) return;
  throw badOption(
    `${dataDir} belongs to a cluster that node ${nodeId} founded alone, so --cluster cannot add members. ` +
      "Start it without --cluster and with --grpc-port, and let the other nodes join it (--join).",
  );
}

/** The port for other nodes. A node that has always been alone keeps it closed unless it is asked for. */
export function grpcPortOf({ grpcPort, cluster, nodeId }: ServerConfig, isAlone: boolean): PortSetting {
  if (grpcPort !== undefined) return grpcPort;
  const own = cluster?.get(nodeId);
  if (own !== undefined) return endpointOf(own).port;
  return isAlone ? "off" : DEFAULT_GRPC_PORT;
}

export function closedPort(): BasaltError {
  return badOption("The nodes of a cluster need the gRPC port: --grpc-port must not be off.");
}

export function badOption(message: string): BasaltError {
  return new BasaltError("BAD_OPTION", message);
}
