// The operations of administration. README.md in this folder says what follows from an entry, and how to add one.
import type { Right, UserChange } from "../../access/index";
import type { Answer } from "../../peers/index";
import type { StartArchiveRequest } from "../archive/archive-administration";
import { NO_STANDBY } from "../archive/standby-control";
import type { PromoteStandbyRequest } from "../archive/standby-control";
import type { Backups } from "../backups/backups";
import type { Drain } from "../balancer/balancer-administration";
import {
  getCatalogCapabilities,
  getRoute,
  getTimestamp,
  listRoutes,
  splitRange,
} from "../catalog/distribution";
import type { SplitRequest } from "../catalog/distribution";
import type { SubmitJobRequest } from "../jobs/job-administration";
import type { NewShard } from "../management/shard-changes";
import type { Move } from "../replicas/replica-administration";
import type { AdministeredNode } from "./administered-node";
import { createFeed, deleteFeed, listFeeds } from "./feed-administration";
import type { CreateFeedRequest } from "./feed-administration";
import type { NodeActivity } from "./node-activity";
import { refused } from "./refusals";
import { add, changeOf, groupOf, transfer } from "./raft-messages";
import type { AddRequest, InGroup, MemberRequest, PromoteRequest, TransferRequest } from "./raft-messages";
import type { Answered } from "./refusals";

export type Fields = Readonly<Record<string, unknown>>;

export interface AdminOperation {
  /** The right that a user of the manager needs. Without one, the manager does not offer the operation. */
  readonly right?: Right;
  /** The audit entry of a change, or undefined if this call changes nothing. Fields may be missing, because refusals are recorded, too. */
  readonly audit?: (input: Fields, output: Fields) => readonly [action: string, id?: unknown] | undefined;
  /** A standby refuses all other operations that have an audit entry. */
  readonly runsOnStandby?: true;
  readonly run: (node: AdministeredNode, input: never) => Answer<unknown> | Promise<Answer<unknown>>;
}

type AtIndex = InGroup & { readonly index: number };
export type BackupOperation = Exclude<keyof Backups, "stop" | "answer">;
type Backup<Name extends BackupOperation> = Parameters<Backups[Name]>[0];

const JOB_KINDS: readonly unknown[] = ["add", "split", "merge", "move", "rollback"];
const STEERINGS: readonly unknown[] = ["pause", "resume", "cancel"];

export const OPERATIONS = {
  // The members of groups.
  status: { run: ({ administration }, { groupId }: InGroup) => administration.status(groupOf(groupId)) },
  configuration: {
    run: ({ administration }, { groupId }: InGroup) => administration.members(groupOf(groupId)),
  },
  addVoter: {
    audit: ({ id }) => ["node.add", id],
    run: ({ administration }, request: AddRequest) => add(administration, request, true),
  },
  addLearner: {
    audit: ({ id }) => ["node.add_learner", id],
    run: ({ administration }, request: AddRequest) => add(administration, request, false),
  },
  promoteLearner: {
    audit: ({ id }) => ["node.promote", id],
    run: ({ administration }, { groupId, skipMinAppliedCheck: isUnchecked, ...request }: PromoteRequest) =>
      changeOf(request.id, (id) => administration.promote(groupOf(groupId), { ...request, id, isUnchecked })),
  },
  removeServer: {
    audit: ({ id }) => ["node.remove", id],
    run: ({ administration }, { groupId, ...request }: MemberRequest) =>
      changeOf(request.id, (id) => administration.remove(groupOf(groupId), { ...request, id })),
  },
  transferLeadership: {
    right: "operate",
    audit: ({ groupId }) => ["shard.promote", groupId || 1],
    run: ({ administration }, request: TransferRequest) => transfer(administration, request),
  },

  // Replicas.
  listReplicas: { run: ({ listReplicas }) => ({ value: listReplicas() }) },
  markReplica: { run: ({ replicas }, { groupId, index }: AtIndex) => replicas.mark(groupId, index) },
  digestReplica: { run: ({ replicas }, { groupId, index }: AtIndex) => replicas.digest(groupId, index) },
  getPlacement: { run: ({ replication }) => replication.getPlacement() },
  setReplicationFactor: {
    audit: () => ["replica.set_factor"],
    run: ({ replication }, { factor }: { factor: number }) => replication.setReplicationFactor(factor),
  },
  moveReplica: {
    audit: ({ shard }) => ["replica.move", shard],
    run: ({ replication }, move: Move) => replication.moveReplica(move),
  },

  // Shards. `createShard` also names and places the new shard, and `deleteShard` first gives empty slots back.
  listShards: { right: "view", run: ({ shards }) => ({ value: shards.list() }) },
  addShard: {
    audit: (_, { groupId }) => ["shard.create", groupId],
    run: ({ shards }) => shards.add(),
  },
  removeShard: {
    audit: ({ groupId }) => ["shard.delete", groupId],
    run: ({ shards }, { groupId }: InGroup) => shards.remove(groupId),
  },
  createShard: {
    right: "operate",
    audit: () => ["shard.create"],
    run: ({ shardChanges }, shard: NewShard) => shardChanges.create(shard),
  },
  deleteShard: {
    right: "administer",
    audit: () => ["shard.delete"],
    run: ({ shardChanges }, id: number) => shardChanges.delete(id),
  },
  setReadOnly: {
    right: "operate",
    audit: () => ["shard.set_status"],
    run: ({ shardChanges }, { id, isReadOnly }: { id: number; isReadOnly: boolean }) =>
      shardChanges.setReadOnly(id, isReadOnly),
  },

  // Routes.
  getRoute: {
    run: ({ distribution }, request: Parameters<typeof getRoute>[1]) => getRoute(distribution, request),
  },
  listRoutes: { run: ({ distribution }, request: { keySpace: number }) => listRoutes(distribution, request) },
  getTimestamp: { run: ({ distribution }) => getTimestamp(distribution) },
  getCatalogCapabilities: { run: ({ distribution }) => getCatalogCapabilities(distribution) },
  splitRange: {
    audit: ({ routeId }) => ["route.split", String(routeId)] as const,
    run: ({ distribution }, request: SplitRequest) => splitRange(distribution, request),
  },

  // Jobs that move keys.
  listJobs: { right: "view", run: ({ resharding }) => ({ value: { jobs: resharding.list() } }) },
  submitJob: {
    right: "operate",
    audit: ({ kind, dryRun }, { id }) =>
      dryRun === true ? undefined : [`job.${JOB_KINDS.includes(kind) ? String(kind) : "submit"}`, id],
    run: ({ resharding }, request: SubmitJobRequest) => resharding.submit(request),
  },
  steerJob: {
    right: "operate",
    audit: ({ job, action }) => [`job.${STEERINGS.includes(action) ? String(action) : "steer"}`, job],
    run: ({ resharding }, { job, action }: { job: number; action: string }) => resharding.steer(job, action),
  },

  // Nodes and the balancer.
  listNodes: { right: "view", run: ({ balancer }) => balancer.listNodes() },
  getHealth: { right: "view", run: ({ balancer }) => balancer.getHealth() },
  getBalancer: { right: "view", run: ({ balancer }) => balancer.getBalancer() },
  drainNode: {
    right: "operate",
    audit: ({ node, undo }) => [undo === true ? "node.undrain" : "node.drain", node],
    run: ({ balancer }, drain: Drain) => balancer.drainNode(drain),
  },
  setBalancer: {
    right: "administer",
    audit: ({ isOn }) => [isOn === true ? "balancer.enable" : "balancer.disable"],
    run: ({ balancer }, { isOn }: { isOn: boolean }) => balancer.setBalancer(isOn),
  },
  pinLeaders: {
    right: "administer",
    audit: ({ zone }) => (zone === "" ? ["balancer.unpin"] : ["balancer.pin", zone]),
    run: ({ balancer }, { zone }: { zone: string }) => balancer.pinLeaders(zone),
  },
  setRepairs: {
    right: "administer",
    audit: ({ isOn }) => [isOn === true ? "failover.enable" : "failover.disable"],
    run: ({ balancer }, { isOn }: { isOn: boolean }) => balancer.setRepairs(isOn),
  },

  listPorts: { run: ({ openPorts }) => ({ value: openPorts() }) },

  // The clients of one node. The manager asks each node.
  slowCommands: { right: "operate", run: (node) => watch(node, (each) => each.slowCommands()) },
  listClients: { right: "operate", run: (node) => watch(node, (each) => each.listClients()) },
  hotKeys: { right: "operate", run: (node) => watch(node, (each) => each.hotKeys()) },
  largestKeys: {
    right: "operate",
    run: (node, request: { restarts: boolean }) => watch(node, (each) => each.largestKeys(request)),
  },
  closeClient: {
    right: "administer",
    audit: () => ["client.close"],
    runsOnStandby: true,
    run: (node, client: { id: number; address: string }) => watch(node, (each) => each.closeClient(client)),
  },

  // The cluster as a whole.
  getLevel: { run: ({ upgrades }) => ({ value: upgrades.status() }) },
  finishUpgrade: {
    audit: () => ["cluster.finish_upgrade"],
    run: ({ upgrades }) => upgrades.finish(),
  },
  resetTime: {
    right: "administer",
    audit: () => ["time.reset"],
    run: ({ times }) => times.reset(),
  },
  changeUser: {
    right: "administer",
    audit: ({ kind }) => [`user.${String(kind)}`],
    run: ({ storeUser }, change: UserChange) => storeUser(change),
  },

  // Continuous backup. Starting it makes the nodes send all data to any place, so no role may do that.
  archiveStatus: { right: "view", run: ({ archive }) => archive.status() },
  startArchive: {
    audit: ({ target }) => ["archive.start", target],
    run: ({ archive }, request: StartArchiveRequest) => archive.start(request),
  },
  stopArchive: { audit: () => ["archive.stop"], run: ({ archive }) => archive.stop() },
  noteArchiveDamage: {
    audit: () => ["archive.note_damage"],
    run: ({ archive }, request: { readonly files: readonly string[] }) => archive.noteDamage(request),
  },

  // Standbys, and the primary's part of a planned switch.
  standbyStatus: { right: "view", run: ({ standby }) => ({ value: standby()?.status ?? NO_STANDBY }) },
  promoteStandby: {
    audit: () => ["standby.promote"],
    runsOnStandby: true,
    run: ({ standby }, request: PromoteStandbyRequest) =>
      standby()?.promote(request) ?? refused("FAILED_PRECONDITION", "This node is no standby."),
  },
  stopWrites: {
    audit: () => ["cluster.stop_writes"],
    run: ({ plannedSwitch }, request: { readonly cluster: string }) => plannedSwitch.stopWrites(request),
  },
  resumeWrites: {
    audit: () => ["cluster.resume_writes"],
    run: ({ plannedSwitch }) => plannedSwitch.resumeWrites(),
  },

  // Feeds. A feed shows the keys that it matches, so no role may create one. The Redis command FEED checks a user's rights to them.
  listFeeds: { right: "view", run: ({ feeds }) => listFeeds(feeds()) },
  createFeed: {
    audit: ({ name }) => ["feed.create", name],
    run: ({ feeds }, request: CreateFeedRequest) => createFeed(feeds(), request),
  },
  deleteFeed: {
    audit: ({ name }) => ["feed.delete", name],
    run: ({ feeds }, { name }: { name: string }) => deleteFeed(feeds(), name),
  },

  // Backups.
  beginBackup: {
    audit: () => ["backup.begin"],
    runsOnStandby: true,
    run: ({ backups }, request: Backup<"beginBackup">) => backups.beginBackup(request),
  },
  readBackup: { run: ({ backups }, request: Backup<"readBackup">) => backups.readBackup(request) },
  endBackup: { run: ({ backups }, request: Backup<"endBackup">) => backups.endBackup(request) },
  beginRestore: {
    audit: () => ["backup.begin_restore"],
    run: ({ backups }, request: Backup<"beginRestore">) => backups.beginRestore(request),
  },
  uploadPiece: { run: ({ backups }, request: Backup<"uploadPiece">) => backups.uploadPiece(request) },
  loadRows: { run: ({ backups }, request: Backup<"loadRows">) => backups.loadRows(request) },
  sumRows: { run: ({ backups }, request: Backup<"sumRows">) => backups.sumRows(request) },
  shareRows: { run: ({ backups }, request: Backup<"shareRows">) => backups.shareRows(request) },
  finishRestore: {
    audit: () => ["backup.finish_restore"],
    run: ({ backups }, request: Backup<"finishRestore">) => backups.finishRestore(request),
  },
} satisfies Record<string, AdminOperation>;

export const ON_STANDBY = refused(
  "FAILED_PRECONDITION",
  "This node is a standby. Make the change on its primary, or run: basalt standby promote",
);

/** All ports run operations through this. */
export function perform(
  { audit, run, runsOnStandby }: AdminOperation,
  node: AdministeredNode,
  input: never,
): Answer<unknown> | Promise<Answer<unknown>> {
  const standby = node.standby();
  if (standby === undefined) return run(node, input);
  if (audit !== undefined && runsOnStandby !== true) return ON_STANDBY;
  return standby.whenBetweenSteps().then(() => run(node, input));
}

async function watch<T>(
  node: AdministeredNode,
  ask: (activity: NodeActivity) => T,
): Promise<Answer<Awaited<T>>> {
  const activity = await node.activity();
  if (activity === undefined) return refused("UNIMPLEMENTED", "This node does not watch its clients.");
  return { value: await ask(activity) };
}

type Table = typeof OPERATIONS;

/** The input and output of each operation. */
export type OperationMethods = {
  readonly [Name in keyof Table]: {
    request: Parameters<Table[Name]["run"]> extends [unknown, infer Input] ? Input : object;
    response: Answered<Table[Name]["run"]>;
  };
};

/** The operations that the manager may call. */
export type ManagedName = {
  [Name in keyof Table]: Table[Name] extends { right: Right } ? Name : never;
}[keyof Table];
