// Draws the planner's picture from the catalog, the reports, and what the balancer has done lately. Every node can do so.
import { machineCount, machineOf } from "../../../base/primitives/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { Needs } from "../cluster-scope";
import { shownHealthOf } from "../health/problems";
import type { Judged, JudgedNode, JudgedShard, Refusal } from "../health/problems";
import { MAX_LAG_MS, healthOf } from "../health/shard-health";
import type { ShardHealth } from "../health/shard-health";
import { TroubleKind } from "../health/troubles";
import { MAX_FIRST_VOTERS } from "../replicas/first-voters";
import { SILENT_MS } from "../reports/cluster-reports";
import type { ReportedGroup } from "../reports/cluster-reports";
import type { BalancedCluster, Member, Roster, ShardLayout } from "./balanced-cluster";
import type { BalancerSettings } from "./balancer-settings";
import type { NodePicture, Picture, ShardPicture } from "./planner/picture";
import type { RecentSteps } from "./recent-steps";

export interface SurveyOptions extends Needs<"reports" | "clock"> {
  readonly cluster: Pick<BalancedCluster, "roster" | "layout">;
  readonly settings: Pick<BalancerSettings, "read">;
  readonly recent: RecentSteps;
  readonly readOnly: { has(shard: number): boolean };
  readonly replaceAfterMs: number;
  readonly splitBytes: number;
}

export interface SurveyedNode extends NodePicture, Member, Pick<JudgedNode, "troubles"> {
  /** 0 while it is up. */
  readonly silentMs: number;
  readonly latestBusyPercent: number;
}

export interface SurveyedShard extends ShardPicture, Pick<JudgedShard, "refusal"> {
  /** For operators. `health` concerns only the copies, which the balancer can mend. */
  readonly shownHealth: ShardHealth;
  /** The nodes that have a replica at the moment. */
  readonly members: readonly number[];
}

/** The fewest copies that survive the loss of one. */
const SAFE_COPIES = 3;

export interface Surveyed extends Picture, Pick<Judged, "shortage"> {
  readonly nodes: readonly SurveyedNode[];
  readonly shards: readonly SurveyedShard[];
}

/** A node that has just started does not campaign yet, so it could not take over. */
const STEADY_SECONDS = 2;
/** A handover to a node with one of these troubles would fail, and would pause the shard each time. */
const CANNOT_LEAD = [
  TroubleKind.wrongClock,
  TroubleKind.unconfirmedTime,
  TroubleKind.diskSlow,
  TroubleKind.diskStuck,
];
/** After these times, a change shows by two thirds in its average. Splits go by the longer one, so that no short burst causes one. */
const SHARD_AVERAGE_MS = 30_000;
const NODE_AVERAGE_MS = 120_000;

interface Watched extends Pick<NodePicture, "busyPercent" | "multiKeyPercent"> {
  /** When this node first knew of the member. The silence of one that has never reported counts from then. */
  readonly sinceMs: number;
}

export class Survey {
  private watched = new Map<number, Watched>();
  private loads = new Map<number, number>();
  private averagedMs: number;

  constructor(private readonly options: SurveyOptions) {
    this.averagedMs = options.clock.monotonicMs();
  }

  /** Follows the members and the load. Call it every few seconds, also on nodes that may become the leader of group 1 later. */
  sample(): Roster {
    const { cluster, reports, clock } = this.options;
    const { nodes, shards } = cluster.roster();
    const nowMs = clock.monotonicMs();
    const average = (before: number, latest: number, periodMs: number): number =>
      latest + (before - latest) * Math.exp((this.averagedMs - nowMs) / periodMs);
    const loadOf = (shard: number): number => {
      const latest = reports.groupOf(shard)?.rowsPerSecond ?? 0;
      return average(this.loads.get(shard) ?? latest, latest, SHARD_AVERAGE_MS);
    };
    const watchedOf = (node: number): Watched => {
      const before = this.watched.get(node) ?? { sinceMs: nowMs, busyPercent: 0, multiKeyPercent: 0 };
      const latest = reports.nodes.get(node) ?? before;
      return {
        sinceMs: before.sinceMs,
        busyPercent: average(before.busyPercent, latest.busyPercent, NODE_AVERAGE_MS),
        multiKeyPercent: average(before.multiKeyPercent, latest.multiKeyPercent, NODE_AVERAGE_MS),
      };
    };
    this.loads = new Map(shards.map((shard) => [shard, loadOf(shard)]));
    this.watched = new Map(nodes.map((node) => [node, watchedOf(node)]));
    this.averagedMs = nowMs;
    return { nodes, shards };
  }

  picture(): Surveyed {
    const { cluster, splitBytes } = this.options;
    const layout = cluster.layout();
    const settings = this.options.settings.read();
    const drained = settings.draining
      .filter(({ node, incarnation }) =>
        layout.members.some((each) => each.node === node && each.incarnation === incarnation),
      )
      .map(({ node }) => node);
    const voting = layout.members.filter(({ mayVote }) => mayVote).map(({ node }) => node);
    const machines = machineCount(voting);
    // The balancer can put only one copy on each machine.
    const possible = layout.copies && Math.min(layout.copies, machines);
    // Three copies survive a loss, so they are healthy. So is a server alone, unless a recovery has left it so.
    const enough = machines > 1 || layout.hasLostNodes === true ? SAFE_COPIES : 0;
    const wanted = Math.min(layout.copies ?? 0, enough);
    return {
      isOn: settings.mode === "on",
      ...(settings.repairs !== undefined && { repairs: settings.repairs === "on" }),
      ...(settings.leaderZone !== undefined && { leaderZone: settings.leaderZone }),
      copies: layout.copies,
      ...(machines < wanted && { shortage: { machines, copies: wanted } }),
      splitBytes,
      hasJob: layout.hasJob,
      hasGivenUp: this.options.recent.isRestingSince(layout.givenUpMs),
      nodes: layout.members.map((member) => this.nodeOf(member, drained)),
      shards: layout.shards.map((shard) => this.shardOf(shard, possible, wanted)),
    };
  }

  private nodeOf(member: Member, drained: readonly number[]): SurveyedNode {
    const { reports, replaceAfterMs, clock } = this.options;
    const report = reports.nodes.get(member.node);
    const watched = this.watched.get(member.node);
    const nowMs = clock.monotonicMs();
    const silentMs = nowMs - (report?.heardMs ?? watched?.sinceMs ?? nowMs);
    const isUp = report !== undefined && silentMs <= SILENT_MS;
    // A server is drained with all its cores.
    const isDrained = drained.includes(member.node) || drained.includes(machineOf(member.node));
    return {
      ...member,
      zone: report?.zone ?? "",
      state: isUp ? "up" : silentMs < replaceAfterMs ? "silent" : "lost",
      silentMs: isUp ? 0 : Math.round(silentMs),
      isDraining: member.isLeaving || isDrained,
      isUnsteady:
        report === undefined ||
        report.isStopping ||
        report.uptimeSeconds < STEADY_SECONDS ||
        report.troubles?.some(({ kind }) => CANNOT_LEAD.includes(kind)) === true,
      isShort: report?.isShort ?? false,
      troubles: report?.troubles ?? [],
      diskBytes: report?.diskBytes ?? 0,
      freeBytes: report?.freeBytes ?? 0,
      busyPercent: watched?.busyPercent ?? 0,
      latestBusyPercent: report?.busyPercent ?? 0,
      spareCores: report?.spareCores ?? 0,
      multiKeyPercent: watched?.multiKeyPercent ?? 0,
    };
  }

  private shardOf(layout: ShardLayout, copies: number | undefined, wanted: number): SurveyedShard {
    const { reports, recent } = this.options;
    const { shard, replicas } = layout;
    const reported = reports.groupOf(shard);
    const voters = reported?.replicas.filter(({ isVoter }) => isVoter) ?? [];
    const arriving = replicas.filter(
      (id) => reported !== undefined && !voters.some(({ node }) => node === id),
    );
    const health = healthOf(reported, shard === FIRST_GROUP ? replicas.length : (copies ?? replicas.length));
    const shown =
      health.state === "healthy"
        ? healthOf(reported, shard === FIRST_GROUP ? Math.min(wanted, MAX_FIRST_VOTERS) : wanted)
        : health;
    const refusal = reported && this.refusalOf(reported, layout);
    const term = reported?.term ?? 0;
    const leader = recent.comingLeader(shard, term) ?? reported?.leader ?? 0;
    const successor = recent.latestSuccessor(shard, term) ?? leader;
    return {
      shard,
      replicas,
      arriving,
      isChanging: layout.isChanging || arriving.length > 0 || voters.length > replicas.length,
      leader,
      health: health.state,
      refusal,
      shownHealth: shownHealthOf(shown, refusal),
      members: reported?.replicas.map(({ node }) => node) ?? replicas,
      current: voters
        .filter(({ isAnswering, lagMs }) => isAnswering && lagMs <= MAX_LAG_MS)
        .map(({ node }) => node),
      bytes: reported?.bytes ?? 0,
      rowsPerSecond: Math.round(this.loads.get(shard) ?? 0),
      slots: layout.slots,
      isDivisible: layout.isDivisible,
      hasKeys: layout.hasKeys,
      isBalancerMade: layout.isBalancerMade,
      sibling: layout.sibling,
      isInJob: layout.isInJob,
      restingNodes: recent.restingNodes(shard),
      isLeaderResting: recent.isLeaderResting(shard, term),
      failedSuccessor: successor === leader ? 0 : successor,
      areKeysResting: layout.isInJob || recent.isRestingSince(layout.jobEndedMs),
    };
  }

  private refusalOf(
    { group, leader, replicas }: ReportedGroup,
    { slots, hasKeys }: ShardLayout,
  ): Refusal | undefined {
    const { reports, readOnly } = this.options;
    const troubles = reports.nodes.get(leader)?.troubles ?? [];
    if (troubles.some(({ kind, value }) => kind === TroubleKind.timeAhead && value === group))
      return "timeAhead";
    if (readOnly.has(group)) return "readOnly";
    const isShort = (node: number): boolean => reports.nodes.get(node)?.isShort === true;
    const voters = replicas.filter(({ isVoter }) => isVoter);
    if (!voters.some(({ node }) => isShort(node)) || (slots === 0 && !hasKeys)) return undefined;
    const roomy = voters.filter(({ node, isAnswering }) => isAnswering && !isShort(node));
    return 2 * roomy.length <= voters.length ? "noSpace" : undefined;
  }
}
