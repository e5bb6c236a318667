// What a survivor tells a recovery about its copies, its cluster and its archive. It needs no leader, and changes nothing.
import { existingWindow, latestOf, momentOf } from "../../../storage/archive-files/index";
import type { ArchiveFiles, OpenArchive } from "../../../storage/archive-files/index";
import { BasaltError, timeInEra } from "../../../base/primitives/index";
import type { GroupState } from "../../../database/facade/index";
import { encodeOwnership, readPendingPart } from "../../../database/kv/index";
import { StateType } from "../../../raft/core/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { Storage } from "../../../storage/engine/index";
import { partnersOf } from "../../../database/transactions/index";
import { SETTING_ROW } from "../archive/archive-rows";
import type { ClusterScope } from "../cluster-scope";
import { NOT_STARTED } from "../nodes/node-row";
import { EPOCH_ROW } from "../replicas/replica-rows";
import type { Replica } from "../shards/shard-groups";
import type { Bans } from "./bans";
import type { Archived, Copy, Survey } from "./recovery-messages";
import { OTHER_SHARED_ROWS, TABLE_ROWS, digestOf, sharedRowsOf } from "./shared-copies";

export interface SurveyScope extends ClusterScope {
  readonly bans: Bans;
  readonly state: Pick<GroupState, "tableCopies">;
  readonly clusterId: () => string;
  /** The incarnations of the first members. */
  readonly founders: () => ReadonlyMap<number, number>;
  readonly openArchive: OpenArchive;
}

const EVERYWHERE = { epoch: 0, settledEpoch: 0, voters: [], learners: [], leaving: [] };
const STORE_WAIT_MS = 10_000;

export function surveyOf(scope: SurveyScope, attempt: string): Survey {
  const { self, storage, bans, replicas } = scope;
  const { version, nextGroup, groups } = scope.catalog.routes.catalog;
  return {
    node: self,
    incarnation: storage.incarnation,
    cluster: scope.clusterId(),
    members: membersOf(scope),
    bans: bans.all,
    isUnfinished: bans.isUnfinished,
    attempt,
    catalogVersion: version,
    hasNewestCatalog: scope.group.status.leading && scope.catalog.isCurrent,
    nextShard: nextGroup,
    places: groups
      .filter(({ isRemoved }) => !isRemoved)
      .map(({ id, replicas: set }) => ({ shard: id, ...(set ?? EVERYWHERE) })),
    copies: replicas.map((replica) => copyOf(replica, scope)),
  };
}

/** The first members get their rows only after the first election. */
function membersOf({ group, directory, config, founders, isConnected }: SurveyScope): Survey["members"] {
  const { voters, votersOutgoing, learners } = group.configuration;
  return [...new Set([...directory.nodes.keys(), ...voters, ...votersOutgoing, ...learners])].map((node) => {
    const row = directory.nodes.get(node);
    return {
      node,
      incarnation: row?.incarnation ?? founders().get(node) ?? NOT_STARTED,
      address: directory.latestAddressOf(node) || (config.cluster?.get(node) ?? ""),
      isRemoved: row?.isRemoved === true,
      isConnected: isConnected(node),
    };
  });
}

function copyOf({ group, raft, evaluator }: Replica, scope: SurveyScope): Copy {
  const { storage, reports, bans } = scope;
  const { term, committed, state } = raft.report();
  const { voters, votersOutgoing } = raft.replicaConfiguration;
  const commitIndex = Math.max(Math.min(committed, raft.log.lastIndex()), raft.log.firstIndex() - 1);
  const { row } = evaluator.ownership;
  const rounds = readPendingPart(storage, group)?.partners.map((part) => part.group) ?? [];
  const tables =
    evaluator.available && bans.isUnfinished ? sharedRowsOf(storage, group, TABLE_ROWS) : undefined;
  return {
    shard: group,
    replica: raft.replicaId,
    // Among the reports of leaders, the highest term wins.
    term: Math.max(term, reports.groupOf(group)?.term ?? 0),
    commitIndex,
    terms: termsFrom(commitIndex, raft),
    voters,
    outgoingVoters: votersOutgoing,
    isLeader: state === StateType.leader,
    isServing: evaluator.available,
    lastMs: lastChangeMs(storage, group),
    epoch: EPOCH_ROW.read(storage, group) ?? 0,
    highestPartner: [...rounds, ...partnersOf(storage, group)].reduce((most, id) => Math.max(most, id), 0),
    ownership: row === undefined ? "" : encodeOwnership(row),
    tablesRevision: (tables && scope.state.tableCopies?.revisionOf(tables)) ?? 0,
    tablesDigest: tables === undefined ? "" : digestOf(tables),
    sharedDigest: tables === undefined ? "" : digestOf(sharedRowsOf(storage, group, OTHER_SHARED_ROWS)),
  };
}

/** Terms never fall, so a bisection finds the end of each. */
function termsFrom(first: number, { log }: RaftGroup): Copy["terms"] {
  const terms: Copy["terms"][number][] = [];
  for (let low = first; low <= log.lastIndex(); low++) {
    const term = Number(log.term(low));
    for (let high = log.lastIndex(); low < high;) {
      const middle = Math.ceil((low + high) / 2);
      if (log.term(middle) === term) low = middle;
      else high = middle - 1;
    }
    terms.push({ term, lastIndex: low });
  }
  return terms;
}

/** The time of the last batch in the group's log, committed or not. 0 if it has never had one. */
export function lastChangeMs(
  storage: Pick<Storage, "readApplied" | "readLogState" | "readEntries">,
  group: number,
): number {
  const applied = storage.readApplied(group);
  const { lastIndex, truncatedIndex } = storage.readLogState(group);
  for (let index = lastIndex; index > Math.max(applied.index, truncatedIndex); index--) {
    const moment = momentOf(storage.readEntries(group, index, index + 1, 1)[0]!);
    if (moment !== undefined) return timeInEra(moment.ms);
  }
  return timeInEra(applied.hlcMs);
}

export async function archivedOf({
  storage,
  clusterId,
  openArchive,
  scheduler,
}: SurveyScope): Promise<Archived> {
  const setting = SETTING_ROW.read(storage);
  const none = { target: "", newestMs: 0, problem: "", hasSuccessor: false };
  if (setting?.cluster !== clusterId()) return none;
  const unread = (problem: string): Archived => ({ ...none, target: setting.target, problem });
  let files: ArchiveFiles | undefined;
  const read = async (): Promise<Archived> => {
    try {
      files = await openArchive(setting);
      const { window } = await existingWindow(files);
      const newestMs = timeInEra(latestOf(window)?.ms ?? 0);
      return { ...unread(""), newestMs, hasSuccessor: window.successor !== undefined };
    } catch (error) {
      if (!(error instanceof BasaltError)) throw error;
      return unread(error.message);
    }
  };
  let cancel: () => void;
  const silence = new Promise<Archived>((resolve) => {
    cancel = scheduler.after(STORE_WAIT_MS, () => resolve(unread("Its store does not answer.")));
  });
  return Promise.race([read(), silence]).finally(() => {
    cancel();
    files?.close();
  });
}
