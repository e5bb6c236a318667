// The health of the cluster: a list of its problems, each with the next step. The manager, the console and `basalt nodes health` show it.
//
// A problem is `unhealthy` if a client can be refused or misled because of it, and otherwise `degraded`.
import { ARCHIVE_CAUSES } from "../archive/archive-problems";
import type { ArchiveCause } from "../archive/archive-problems";
import { STANDBY_CAUSES } from "../archive/standby-control";
import type { StandbyCause } from "../archive/standby-control";
import { DISPUTE_ADVICE } from "../membership/disputes";
import { CLOCK_ADVICE, RESET_ADVICE } from "../time/group-times";
import type { HealthState, ShardHealth } from "./shard-health";
import { TroubleKind } from "./troubles";
import type { Trouble } from "./troubles";

export interface Problem {
  readonly state: Exclude<HealthState, "healthy">;
  /** A clause, such as "node 3 does not answer". */
  readonly text: string;
  /** Whole sentences. */
  readonly nextStep: string;
}

export interface JudgedNode {
  readonly node: number;
  readonly state: "up" | "silent" | "lost";
  readonly isShort: boolean;
  /** From its latest report. */
  readonly troubles: readonly Trouble[];
}

export interface JudgedShard {
  readonly shard: number;
  /** Of its copies. */
  readonly health: HealthState;
  /** It also counts copies for which there is no node yet. */
  readonly shownHealth?: ShardHealth;
  readonly refusal: Refusal | undefined;
  /** Its voters. */
  readonly replicas: readonly number[];
}

export interface Judged {
  readonly nodes: readonly JudgedNode[];
  readonly shards: readonly JudgedShard[];
  /** Set if there are fewer machines than each shard should have copies. */
  readonly shortage?: { readonly machines: number; readonly copies: number };
}

/** Why a shard refuses some requests although it has a leader. */
export type Refusal = keyof typeof REFUSALS;

const REFUSALS = {
  readOnly: {
    reason: "it is read-only",
    verbs: ["is read-only", "are read-only"],
    nextStep:
      'To allow writes again, set the status to "active": on the console\'s page Shards, or with PUT /api/v1/shards/ID/status.',
  },
  noSpace: {
    reason: "too few of its nodes have disk space",
    verbs: ["refuses new data", "refuse new data"],
    nextStep: "Delete data, or enlarge the disks that are short of space.",
  },
  timeAhead: {
    reason: "its time is far ahead",
    verbs: ["has a time that is far ahead", "have a time that is far ahead"],
    nextStep: RESET_ADVICE,
  },
} as const;

type Wording = Omit<Problem, "text"> & { readonly verbs: readonly [one: string, many: string] };

const NO_LEADER: Wording = {
  state: "unhealthy",
  verbs: ["is unavailable", "are unavailable"],
  nextStep:
    "An election takes about a second. If it lasts, look for stalled disks in the logs, and run: basalt raft status",
};
const NO_MAJORITY: Wording = {
  ...NO_LEADER,
  nextStep:
    "A majority of its nodes must run. If they were replaced while this node was down, replace it, too (docs/cluster.md). " +
    "If they are lost for good and no other node serves, see docs/recovery.md, and run: basalt recover",
};
const FEW_COPIES: Wording = {
  state: "degraded",
  verbs: ["has too few current copies", "have too few current copies"],
  nextStep: "Copies catch up by themselves when their nodes run. To follow them, run: basalt replicas list",
};
const CRASHES: Wording = {
  state: "unhealthy",
  verbs: ["crashes again and again", "crash again and again"],
  nextStep:
    "Read the last lines of its log before each start, and the machine's log, for example for a lack of memory.",
};
const CUT_OFF = {
  state: "unhealthy",
  verbs: ["cannot reach another node", "cannot reach another node"],
} as const;
const RELAYED = { state: "degraded", verbs: ["needs a relay", "need a relay"] } as const;
const SHORT: Wording = {
  state: "degraded",
  verbs: ["is short of disk space", "are short of disk space"],
  nextStep: "Delete data or old checkpoints, or enlarge the disk.",
};
const SLOW_DISK: Wording = {
  state: "degraded",
  verbs: [
    "has a disk that is much slower than the others",
    "have disks that are much slower than the others",
  ],
  nextStep: "Repair the disk. Or stop the node, and replace it: basalt raft remove ID",
};
const STUCK_DISK: Wording = {
  ...SLOW_DISK,
  verbs: ["has a disk that does not answer", "have disks that do not answer"],
};
const ARCHIVE_PROBLEMS: Readonly<Record<ArchiveCause, readonly [text: string, effect: string]>> = {
  behind: ["the continuous backup is behind", "The latest changes cannot be restored."],
  store: [
    "the store of the continuous backup fails",
    "Check that it answers, and that the nodes may read and write it.",
  ],
  deletion: ["the continuous backup cannot delete old files", "Its store will fill up."],
  lost: ["the store of the continuous backup has lost files", "Some moments may no longer be restored."],
  history: ["the continuous backup has begun a new history", "Its window has a gap."],
  rival: ["the archive is ahead of this cluster", "Another copy of the cluster may be writing to it."],
  clock: ["the continuous backup has moments of a wrong time", "Check the clocks of the machines."],
  cold: ["the continuous backup has files in a cold storage class", "A restore cannot read them."],
};
const STANDBY_PROBLEMS: Readonly<Record<StandbyCause, string>> = {
  store: "the standby cannot read the store of its archive",
  archive: "the standby cannot use its archive",
  disk: "the standby has no disk space for further changes",
  rebuild: "the standby starts again from a base",
  switch: "a switch to a standby has not ended",
  left: "another standby has become the primary",
};
const STANDBY_ADVICE = "Its data are getting older. To see why, run: basalt standby status";
const RENEWAL_ADVICE =
  "Replace the file, which the node's log names with the date. The node reads it within a minute, without a restart.";
const WRITES_STOPPED: Problem = {
  state: "unhealthy",
  text: "writes are stopped for a switch to a standby",
  nextStep: "If a standby has taken over, stop this cluster. If not, run: basalt standby cancel-switch",
};

const TROUBLES: readonly (Wording & { readonly kind: TroubleKind })[] = [
  {
    kind: TroubleKind.wrongClock,
    state: "degraded",
    verbs: ["has a wrong clock", "have a wrong clock"],
    nextStep: CLOCK_ADVICE,
  },
  {
    kind: TroubleKind.unconfirmedTime,
    state: "degraded",
    verbs: ["finds no majority of clocks that agree", "find no majority of clocks that agree"],
    nextStep:
      "Keys may expire at the wrong time until then. Start the other nodes, and compare the clocks of the machines.",
  },
  {
    kind: TroubleKind.repairing,
    state: "degraded",
    verbs: ["is repairing damaged data", "are repairing damaged data"],
    nextStep: "It fetches the data from the other nodes by itself. Check its disk.",
  },
  {
    kind: TroubleKind.unrepairable,
    state: "unhealthy",
    verbs: ["has damaged data that cannot be repaired", "have damaged data that cannot be repaired"],
    nextStep:
      "Start all other nodes. If a shard has no other copy, save what can be read (basalt export), or restore a backup (basalt restore). " +
      "The node's log names the file.",
  },
  {
    kind: TroubleKind.recovering,
    state: "degraded",
    verbs: ["is in an unfinished recovery", "are in an unfinished recovery"],
    nextStep: "No keys can move until it is finished. If the command has ended, run it again: basalt recover",
  },
  {
    kind: TroubleKind.indexFails,
    state: "unhealthy",
    verbs: ["has a search index that keeps failing", "have search indexes that keep failing"],
    nextStep: "It builds the index again by itself. Its log names the index and the reason. Check its disk.",
  },
  {
    kind: TroubleKind.indexPaused,
    state: "unhealthy",
    verbs: ["has no disk space to build a search index", "have no disk space to build search indexes"],
    nextStep: "Delete data or an index, or enlarge the disk. The build then goes on by itself.",
  },
  {
    kind: TroubleKind.certificateExpires,
    state: "degraded",
    verbs: ["has a certificate that expires soon", "have certificates that expire soon"],
    nextStep: RENEWAL_ADVICE,
  },
  {
    kind: TroubleKind.certificateExpired,
    state: "unhealthy",
    verbs: ["has a certificate that has expired", "have certificates that have expired"],
    nextStep: RENEWAL_ADVICE,
  },
  {
    kind: TroubleKind.feedBehind,
    state: "degraded",
    verbs: ["has a feed that cannot deliver its changes", "have feeds that cannot deliver their changes"],
    nextStep: "See: basalt feed list",
  },
  {
    kind: TroubleKind.feedGap,
    state: "degraded",
    verbs: ["has a feed with a recent gap", "have feeds with recent gaps"],
    nextStep: "Its consumers must read the keys again. See: basalt feed list",
  },
];

/** Each kind has a case in test/integration/cluster/control/health/, which follows its advice. The first ones are found without a node's troubles. */
export const PROBLEM_KINDS: readonly string[] = [
  "absent",
  "noLeader",
  "noMajority",
  "fewCopies",
  "fewNodes",
  "short",
  ...Object.keys(REFUSALS),
  ...Object.keys(TroubleKind).filter((name) => !/^\d|^archive(Behind|Fails)$|^standbyFails$/.test(name)),
  ...ARCHIVE_CAUSES.map((cause) => `archive ${cause}`),
  ...STANDBY_CAUSES.map((cause) => `standby ${cause}`),
];

/** The health of a shard as clients feel it. `ofCopies` is the health by which the balancer goes. */
export function shownHealthOf(ofCopies: ShardHealth, refusal: Refusal | undefined): ShardHealth {
  return refusal === undefined || ofCopies.state === "unhealthy"
    ? ofCopies
    : { state: "unhealthy", reason: REFUSALS[refusal].reason };
}

export function worstOf(problems: readonly Problem[]): HealthState {
  if (problems.length === 0) return "healthy";
  return problems.some(({ state }) => state === "unhealthy") ? "unhealthy" : "degraded";
}

/** Causes come before their consequences. Shards or nodes with the same problem share an entry. */
export function problemsOf(cluster: Judged): readonly Problem[] {
  const down = cluster.nodes.filter(({ state }) => state !== "up").map(({ node }) => node);
  // The usual advice for a silent node would be wrong.
  const isOpponent = (node: number): boolean =>
    cluster.nodes.some(
      ({ state, troubles }) =>
        state === "up" &&
        troubles.some(({ kind, value }) => kind === TroubleKind.twoHistories && value === node),
    );
  return [
    ...disputeProblems(cluster),
    ...packetProblems(cluster),
    ...absenceProblems(
      cluster,
      down.filter((node) => !isOpponent(node)),
    ),
    ...diskProblems(cluster),
    ...shortageProblems(cluster),
    ...shardProblems(cluster, down),
    ...nodeProblems(cluster, down),
  ];
}

function lacksMajority({ replicas }: JudgedShard, down: readonly number[]): boolean {
  return 2 * replicas.filter((node) => down.includes(node)).length >= replicas.length;
}

function disputeProblems({ nodes }: Judged): Problem[] {
  const pairs = linksWith(
    TroubleKind.twoHistories,
    nodes.filter(({ state }) => state === "up"),
    [],
  );
  const text = `nodes ${pairs.slice(0, 8).join(", and nodes ")} have conflicting histories`;
  return pairs.length === 0 ? [] : [{ state: "unhealthy", text, nextStep: DISPUTE_ADVICE }];
}

/** Such a link counts as cut, so one of its nodes may seem to be down. */
function packetProblems({ nodes }: Judged): Problem[] {
  const up = nodes.filter(({ state }) => state === "up");
  const links = linksWith(TroubleKind.largePacketsLost, up, []);
  if (links.length === 0) return [];
  const subject =
    links.length === 1 ? `the link between nodes ${links[0]} loses` : `${links.length} links lose`;
  const nextStep = `${linkAdvice(links)} Check the MTU of their machines, and of every device between them.`;
  return [{ state: "degraded", text: `${subject} large packets`, nextStep }];
}

/** Each link is named once, as "1 and 2". Links to the nodes in `ignored` are left out. */
function linksWith(kind: TroubleKind, nodes: readonly JudgedNode[], ignored: readonly number[]): string[] {
  const links = nodes.flatMap(({ node, troubles }) =>
    troubles
      .filter((trouble) => trouble.kind === kind && !ignored.includes(trouble.value))
      .map(({ value }) => `${Math.min(node, value)} and ${Math.max(node, value)}`),
  );
  return [...new Set(links)];
}

function linkAdvice(links: readonly string[]): string {
  return `Repair the network between these nodes: ${links.slice(0, 8).join("; ")}.`;
}

function absenceProblems({ nodes, shards }: Judged, down: readonly number[]): Problem[] {
  const [isOne, ids] = [down.length === 1, down.join(", ")];
  const start = `Start ${isOne ? "node" : "nodes"} ${ids} again, or repair the network.`;
  // Without its majority, a shard cannot remove a member.
  const remove = `If ${isOne ? "it is" : "one is"} gone for good, run: basalt raft remove ${isOne ? ids : "ID"}`;
  const mayRemove = !shards.some((shard) => lacksMajority(shard, down));
  // A node in a crash loop is down most of the time. Its last report still says so.
  const crashing = nodes.flatMap((each) =>
    each.state !== "lost" && has(each, TroubleKind.crashes) ? each.node : [],
  );
  const nextStep = mayRemove ? `${start} ${remove}` : start;
  return [
    ...about("node", down, { state: "degraded", verbs: ["does not answer", "do not answer"], nextStep }),
    ...about("node", crashing, CRASHES),
  ];
}

function diskProblems({ nodes }: Judged): Problem[] {
  const withTrouble = (kind: TroubleKind): number[] =>
    nodes.flatMap((each) => (each.state === "up" && has(each, kind) ? each.node : []));
  const stuck = withTrouble(TroubleKind.diskStuck);
  const slow = withTrouble(TroubleKind.diskSlow).filter((node) => !stuck.includes(node));
  return [...about("node", stuck, STUCK_DISK), ...about("node", slow, SLOW_DISK)];
}

function shortageProblems({ shortage }: Judged): Problem[] {
  if (shortage === undefined) return [];
  const { machines, copies } = shortage;
  const text = `the cluster has nodes for only ${machines} of ${copies} copies`;
  const nextStep = `Let another node join (--join). Or accept fewer copies: basalt replicas set ${machines}`;
  return [{ state: "degraded", text, nextStep }];
}

function shardProblems({ shards, shortage }: Judged, down: readonly number[]): Problem[] {
  const ids = (isMeant: (shard: JudgedShard) => boolean): number[] =>
    shards.filter(isMeant).map(({ shard }) => shard);
  const isDown = ({ health }: JudgedShard): boolean => health === "unhealthy";
  const hasNoMajority = shards.some((shard) => isDown(shard) && lacksMajority(shard, down));
  return [
    ...about("shard", ids(isDown), hasNoMajority ? NO_MAJORITY : NO_LEADER),
    ...Object.entries(REFUSALS).flatMap(([kind, wording]) =>
      about(
        "shard",
        ids(({ refusal }) => refusal === kind),
        { ...wording, state: "unhealthy" },
      ),
    ),
    ...about(
      "shard",
      ids(
        ({ health, shownHealth }) =>
          (shortage === undefined && shownHealth?.state === "degraded") || health === "degraded",
      ),
      FEW_COPIES,
    ),
  ];
}

function nodeProblems({ nodes }: Judged, down: readonly number[]): Problem[] {
  const up = nodes.filter(({ state }) => state === "up");
  const ids = (isMeant: (node: JudgedNode) => boolean): number[] =>
    up.filter(isMeant).map(({ node }) => node);
  const withTrouble = (kind: TroubleKind): number[] => ids((node) => has(node, kind));
  const isCutOff = ({ troubles }: JudgedNode): boolean =>
    troubles.some(({ kind, value }) => kind === TroubleKind.unreachable && !down.includes(value));
  const pairsOf = (kind: TroubleKind): string => linkAdvice(linksWith(kind, up, down));
  return [
    ...about("node", ids(isCutOff), { ...CUT_OFF, nextStep: pairsOf(TroubleKind.unreachable) }),
    ...about("node", withTrouble(TroubleKind.relayed), {
      ...RELAYED,
      nextStep: pairsOf(TroubleKind.relayed),
    }),
    ...about(
      "node",
      ids(({ isShort }) => isShort),
      SHORT,
    ),
    ...TROUBLES.flatMap((wording) => about("node", withTrouble(wording.kind), wording)),
    ...archiveProblems(up),
    ...up.flatMap(({ troubles }) => troubles.flatMap(standbyProblems)),
    ...(withTrouble(TroubleKind.writesStopped).length > 0 ? [WRITES_STOPPED] : []),
  ];
}

function standbyProblems({ kind, value }: Trouble): Problem[] {
  const degraded = (text: string): Problem[] => [{ state: "degraded", text, nextStep: STANDBY_ADVICE }];
  if (kind === TroubleKind.standbyBehind) return degraded(`the standby is ${value} seconds behind`);
  return kind === TroubleKind.standbyFails ? degraded(STANDBY_PROBLEMS[STANDBY_CAUSES[value]!]) : [];
}

function archiveProblems(nodes: readonly JudgedNode[]): Problem[] {
  const causes = nodes
    .flatMap(({ troubles }) => troubles)
    .map(({ kind, value }) =>
      kind === TroubleKind.archiveBehind
        ? "behind"
        : kind === TroubleKind.archiveFails && ARCHIVE_CAUSES[value],
    );
  return ARCHIVE_CAUSES.toReversed()
    .filter((cause) => causes.includes(cause))
    .map((cause) => ARCHIVE_PROBLEMS[cause])
    .map(([text, effect]) => ({
      state: "degraded",
      text,
      nextStep: `${effect} To see why, run: basalt archive status`,
    }));
}

function has({ troubles }: JudgedNode, wanted: TroubleKind): boolean {
  return troubles.some(({ kind }) => kind === wanted);
}

/** No problem if `ids` is empty. */
function about(noun: string, ids: readonly number[], { state, verbs, nextStep }: Wording): Problem[] {
  const text = ids.length === 1 ? `${noun} ${ids[0]} ${verbs[0]}` : `${ids.length} ${noun}s ${verbs[1]}`;
  return ids.length === 0 ? [] : [{ state, text, nextStep }];
}
