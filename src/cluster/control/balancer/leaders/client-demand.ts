// Turns the requests that the nodes report into wishes for the planner: a home for each leader, and the shards that are used together.
//
// Every node runs this on the same reports. So when the leader of shard 1 follows its clients, the next balancer has the same wishes.
import { machineCount } from "../../../../base/primitives/index";
import type { Needs } from "../../cluster-scope";
import { SILENT_MS } from "../../reports/cluster-reports";
import type { ReportedArrivals } from "../../reports/report-format";
import { NO_WISHES, mayLead } from "../planner/picture";
import type { Home, Picture, ShardPicture, Wishes } from "../planner/picture";
import { Entrances, sumOf } from "./entrances";
import type { Rates } from "./entrances";
import { Invitation } from "./invitation";
import { LEADER_TUNING } from "./leader-tuning";
import type { LeaderTuning } from "./leader-tuning";
import { ShardHome } from "./shard-home";
import { SpreadingTrial } from "./spreading-trial";

export interface ClientDemandOptions extends Needs<"reports" | "clock"> {
  readonly leaderTuning?: Partial<LeaderTuning> | undefined;
}

/** A node with this share of a shard's requests gets its leader, wherever the other shards are. It keeps the leader down to a half. */
const OWN_SHARE = 2 / 3;
/** With this share at its home, forwarding the rest costs little, and a leader elsewhere would gain nothing. */
const SOLE_SHARE = 0.9;
/** A command over several shards costs ten times as much if their leaders are apart. So a small share of them matters. */
const SPANNING_SHARE = 0.05;
/** Common nodes may leave other nodes empty. That pays only if most requests gain. */
const COPIES_SHARE = 0.5;
/** After these times without load, waits begin again; leaders stop moving; homes are forgotten. */
const PAUSE_MS = 2500;
const QUIET_MS = 10_000;
const FORGET_MS = 600_000;
/** Copies are expensive to move, so they stay together through longer pauses. */
const FORGET_TOGETHER_MS = 3_600_000;

export class ClientDemand {
  private readonly tuning: LeaderTuning;
  private readonly entrances: Entrances;
  private readonly trial: SpreadingTrial;
  private readonly invitation: Invitation;
  private mapsShown = 0;
  private readonly homes = new Map<number, ShardHome>();
  /** When each shard was first and last used together with others. */
  private readonly together = new Map<number, { readonly firstMs: number; readonly lastMs: number }>();
  /** The latest moments with load, with routed load, and with leaders that were released from their homes for it. */
  private loadedMs = -Infinity;
  private routedMs = -Infinity;
  private releasedMs = -Infinity;
  private routedSinceMs: number | undefined;
  private isPaused = true;

  constructor(private readonly options: ClientDemandOptions) {
    this.tuning = { ...LEADER_TUNING, ...options.leaderTuning };
    this.entrances = new Entrances(this.tuning.lead);
    this.trial = new SpreadingTrial(this.tuning);
    this.invitation = new Invitation(this.tuning);
    options.reports.watch(() => this.invitation.leadersChanged(options.clock.monotonicMs()));
  }

  /** Call this in every round. Only the node in charge runs trials. `draw` is not called while the cluster is idle. */
  sample(draw: () => Picture, isInCharge: boolean): void {
    const nowMs = this.options.clock.monotonicMs();
    const arrivals = this.arrivals(nowMs);
    this.countMaps(nowMs);
    const sum = (field: Exclude<keyof ReportedArrivals, "groups">): number =>
      [...arrivals.values()].reduce((total, each) => total + each[field], 0);
    const perSecond = sum("perSecond");
    for (const [shard, { firstMs, lastMs }] of this.together) {
      const hasLasted = lastMs - firstMs >= this.tuning.togetherMs;
      if (nowMs - lastMs > (hasLasted ? FORGET_TOGETHER_MS : QUIET_MS)) this.together.delete(shard);
    }
    if (perSecond < this.tuning.leastRequests) return this.rest(nowMs);
    this.loadedMs = nowMs;
    if (sum("routedPerSecond") >= this.tuning.routedShare * perSecond) return this.release(nowMs);
    this.routedSinceMs = undefined;
    const picture = draw();
    if (!picture.isOn || hasCores(picture)) return this.forget(nowMs);
    if (this.isPaused) this.entrances.restart();
    this.isPaused = false;
    this.entrances.add(arrivals);
    // Nodes see the reports at different moments. With memories of their own, they could prefer different nodes, and pass the leaders back and forth.
    const incumbents =
      this.trial.arrangement === "apart" && isInCharge ? this.entrances.ranking : byLeaders(picture);
    const nodes = picture.nodes.map(({ node }) => node);
    this.entrances.rank([...new Set([...incumbents.filter((node) => nodes.includes(node)), ...nodes])]);
    const spanningShare = sum("spanningPerSecond") / perSecond;
    this.findHomes(picture, spanningShare, nowMs);
    const shared = picture.shards.filter(({ shard }) => this.homes.get(shard)?.isShared === true);
    const attendance = {
      isLocal: localShare(picture, arrivals) >= SOLE_SHARE,
      isShared: shared.length > 0,
      isSpanning: spanningShare >= SPANNING_SHARE,
      crowdedPercent: this.crowdedPercent(picture.shards.filter(({ shard }) => this.homes.has(shard))),
    };
    if (!isInCharge) this.invitation.cancel();
    else if (this.invitation.observe(attendance, nowMs)) return this.forget(nowMs);
    if (isInCharge && shared.length > 1 && !this.invitation.isOpen)
      this.observeLoad(shared, perSecond, spanningShare, nowMs);
    else this.trial.cancel(nowMs);
  }

  wishes(picture: Picture): Wishes {
    const { trial, tuning } = this;
    const nowMs = this.options.clock.monotonicMs();
    if (hasCores(picture)) return { ...NO_WISHES, whyEven: "so that each core has its share" };
    if (this.invitation.isOpen) {
      const whyEven = "to see whether their clients follow, because a client has read the map of slots";
      return { ...NO_WISHES, isSpreading: true, whyEven };
    }
    const isQuiet = nowMs - this.loadedMs > QUIET_MS;
    const isApart = trial.arrangement === "apart";
    const homes = new Map<number, Home>();
    let whyEven =
      nowMs - this.routedMs < QUIET_MS ? "because their clients know the shards" : NO_WISHES.whyEven;
    for (const [shard, { node, isShared, isInDoubt }] of this.homes) {
      if (isShared && isApart) whyEven = trial.reason;
      else if (isInDoubt) homes.set(shard, staying("until their requests show a better node"));
      else if (node === 0) continue;
      else if (isQuiet) homes.set(shard, staying("because their requests have stopped lately"));
      else
        homes.set(shard, {
          node,
          isFinal: !isShared || trial.hasFailed,
          reason: this.reasonOf(shard, node, isShared),
        });
    }
    const together = [...this.together]
      .filter(
        ([shard, { firstMs, lastMs }]) =>
          lastMs - firstMs >= tuning.togetherMs &&
          !(isApart && !trial.isRunning && this.homes.get(shard)?.isShared === true),
      )
      .map(([shard]) => shard);
    const isSpreading = nowMs - Math.max(this.releasedMs, isApart ? trial.arrangedMs : -Infinity) < QUIET_MS;
    return { homes, together, ranking: this.entrances.ranking, isSpreading, whyEven };
  }

  private reasonOf(shard: number, node: number, isShared: boolean): string {
    if (!isShared) return `node ${node} is to lead them, because their requests arrive there`;
    const use = this.together.has(shard) ? ", and commands use them together" : "";
    return `node ${node} is to lead them. Their requests arrive at other nodes too${use}. They stay together ${this.trial.reason}`;
  }

  private arrivals(nowMs: number): ReadonlyMap<number, ReportedArrivals> {
    const reports = [...this.options.reports.nodes.values()].filter(
      ({ heardMs }) => nowMs - heardMs <= SILENT_MS,
    );
    return new Map(
      reports.flatMap(({ node, arrivals }) => (arrivals === undefined ? [] : [[node, arrivals]])),
    );
  }

  private countMaps(nowMs: number): void {
    const reports = [...this.options.reports.nodes.values()];
    const shown = reports.reduce((sum, { mapsShown = 0 }) => sum + mapsShown, 0);
    if (shown > this.mapsShown) this.invitation.mapWasRead(nowMs);
    this.mapsShown = shown;
  }

  private rest(nowMs: number): void {
    this.trial.cancel(nowMs);
    if (nowMs - this.loadedMs > QUIET_MS) this.invitation.forgetClients();
    if (nowMs - this.loadedMs > FORGET_MS) {
      this.homes.clear();
      this.invitation.cancel();
    }
    if (this.isPaused || nowMs - this.loadedMs < PAUSE_MS) return;
    this.isPaused = true;
    this.routedSinceMs = undefined;
    for (const home of this.homes.values()) home.pause();
  }

  /** Clients that know the shards follow the leaders, so their requests show no place where a leader should be. */
  private release(nowMs: number): void {
    this.routedSinceMs ??= nowMs;
    for (const home of this.homes.values()) home.pause();
    if (nowMs - this.routedSinceMs < this.tuning.delaysMs[0]!) return;
    this.routedMs = nowMs;
    if ([...this.homes.values()].some(({ node }) => node !== 0)) this.releasedMs = nowMs;
    this.forget(nowMs);
  }

  private forget(nowMs: number): void {
    this.trial.cancel(nowMs);
    this.invitation.cancel();
    this.homes.clear();
    this.together.clear();
  }

  private findHomes(picture: Picture, spanningShare: number, nowMs: number): void {
    const { entrances, tuning } = this;
    const keyed = picture.shards.filter(({ hasKeys }) => hasKeys);
    const ids = new Set(keyed.map(({ shard }) => shard));
    for (const shard of this.homes.keys()) if (!ids.has(shard)) this.homes.delete(shard);
    const able = new Set(picture.nodes.filter((node) => mayLead(node, picture)).map(({ node }) => node));
    const ranking = entrances.ranking.filter((node) => able.has(node));
    for (const { shard, leader, replicas, rowsPerSecond } of keyed) {
      // Keys are hashed, so commands with several keys combine all shards that are in use.
      const isTogether = spanningShare >= SPANNING_SHARE && rowsPerSecond > 0;
      if (isTogether && spanningShare >= COPIES_SHARE)
        this.together.set(shard, { firstMs: this.together.get(shard)?.firstMs ?? nowMs, lastMs: nowMs });
      const rates = isTogether ? entrances.total : entrances.of(shard);
      const home = this.homes.get(shard) ?? new ShardHome(tuning.delaysMs);
      const candidates = ranking.filter((node) => replicas.includes(node));
      if (home.node !== 0 && !candidates.includes(home.node)) home.lose();
      if (rates === undefined) {
        home.pause();
        continue;
      }
      const best = bestOf(candidates, rates, leader, isTogether);
      home.propose(best, nowMs, keyed.length === 1 ? tuning.loneDelayMs : 0);
      home.isShared = best !== 0 && (rates.get(best) ?? 0) < SOLE_SHARE * sumOf(rates);
      this.homes.set(shard, home);
    }
  }

  private observeLoad(
    shared: readonly ShardPicture[],
    perSecond: number,
    spanningShare: number,
    nowMs: number,
  ): void {
    const leaders = shared.map(({ leader }) => leader);
    const sample = {
      perSecond,
      busiestPercent: this.crowdedPercent(shared),
      totalPercent: [...new Set(leaders)].reduce((sum, node) => sum + this.busyPercentOf(node), 0),
      leaders,
      isSpanning: spanningShare >= COPIES_SHARE,
    };
    this.trial.observe(sample, nowMs);
  }

  /** Of the busiest node that leads several of the shards. */
  private crowdedPercent(shards: readonly ShardPicture[]): number {
    const leading = new Set<number>();
    let percent = 0;
    for (const { leader } of shards) {
      if (leading.has(leader)) percent = Math.max(percent, this.busyPercentOf(leader));
      leading.add(leader);
    }
    return percent;
  }

  private busyPercentOf(node: number): number {
    return this.options.reports.nodes.get(node)?.busyPercent ?? 0;
  }
}

/** The share of the requests for single shards that arrive at their leaders. */
function localShare({ shards }: Picture, arrivals: ReadonlyMap<number, ReportedArrivals>): number {
  const leaders = new Map(shards.map(({ shard, leader }) => [shard, leader]));
  let [local, all] = [0, 0];
  for (const [node, { groups }] of arrivals) {
    for (const { group, perSecond } of groups) {
      all += perSecond;
      if (leaders.get(group) === node) local += perSecond;
    }
  }
  return local / Math.max(1, all);
}

function staying(why: string): Home {
  return { node: 0, isFinal: false, reason: `they stay where they are, ${why}` };
}

/** `candidates` are in the order of the ranking. Returns 0 if one is as good as another. */
function bestOf(candidates: readonly number[], rates: Rates, current: number, isTogether: boolean): number {
  if (isTogether) return candidates[0] ?? 0;
  const total = sumOf(rates);
  const owns = (node: number): boolean =>
    (rates.get(node) ?? 0) > total * (node === current ? 1 / 2 : OWN_SHARE);
  return candidates.find(owns) ?? candidates.find((node) => rates.has(node)) ?? 0;
}

/** A server gives its connections to its cores in turn, and its operator wants all of them to work. */
function hasCores({ nodes }: Picture): boolean {
  return machineCount(nodes.map(({ node }) => node)) < nodes.length;
}

/** The node that leads most comes first. Among equals, that of shard 1 does, so that the balancer need not move. */
function byLeaders({ shards }: Picture): number[] {
  const counts = new Map<number, number>();
  for (const { leader, hasKeys } of shards) counts.set(leader, (counts.get(leader) ?? 0) + Number(hasKeys));
  return [...counts].sort(([, one], [, other]) => other - one).map(([node]) => node);
}
