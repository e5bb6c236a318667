// The cluster as the manager of one node sees and changes it.
//
// It reads from the node's own copies, so it can say what is wrong while group 1 has no leader. A change goes to that leader, and is answered when
// all connected nodes have applied it.
import type { LeaderWaits, Reached } from "../../../database/dispatch/index";
import type { Answer } from "../../peers/index";
import { FIRST_GROUP, KeySet } from "../../../database/routing/index";
import type { ActivityName, ActivityOutput, ClusterState } from "../administration/manager/manager";
import type { Managed, ManagedCluster } from "../administration/manager/manager";
import { perform } from "../administration/operation";
import type { AdminOperation } from "../administration/operation";
import { OPERATIONS } from "../administration/operations";
import type { ManagedName, OperationMethods } from "../administration/operations";
import { refused } from "../administration/refusals";
import type { Balancing } from "../balancer/balancing";
import { readShardFacts } from "../catalog/shard-facts";
import type { ShardFacts } from "../catalog/shard-facts";
import type { Failover } from "../health/failover-history";
import type { Leg } from "../jobs/job";
import type { ManagedJob } from "../jobs/job-administration";
import { eventually } from "../membership/membership-change";
import { ControlCalls } from "./control-calls";
import type { InputOf, OutputOf } from "./control-calls";
import { controlHandlers } from "./control-handlers";
import type { Changed, ControlHandlersOptions, Handlers } from "./control-handlers";
import { KeyCounts } from "./key-counts";
import { noShard } from "./shard-changes";
import { TRAFFIC_SERIES, sumOfSamples } from "./traffic";
import type { TrafficSample, TrafficSeries } from "./traffic";

export interface ManagementOptions extends ControlHandlersOptions {
  readonly leaderWaits: LeaderWaits;
  readonly balancing: Balancing;
  /** Resolves when all connected nodes have applied this entry of group 1. */
  readonly spread: (index: number) => Promise<void>;
}

/** The others travel between nodes in other forms than their `run` has. */
type PerformedName = Exclude<ManagedName, "listJobs" | "submitJob" | "steerJob" | "setBalancer">;

const NO_ANSWER = refused("UNKNOWN", "The leader has not answered. The request may or may not take effect.");
/** Adding or removing a shard takes up to 25 s. */
const CHANGE_MS = 30_000;
const READ_MS = 1000;
const CATCH_UP_MS = 2000;
/** Hot keys are counted for two seconds. */
const ACTIVITY_MS = 4000;
/** Each node asks each. In a larger cluster that would cost more, and one missing node changes the charts less. */
const MAX_COPYING_NODES = 16;
const RESET_MS = 10_000;

export class Management implements ManagedCluster {
  readonly calls: ControlCalls;
  private readonly keyCounts: KeyCounts;
  /** The latest count of each shard. It outlasts a leader that does not answer. */
  private readonly keys = new Map<number, number>();
  private readonly gatherings = new Map<string, { untilMs: number; done: Promise<unknown> }>();
  private readonly samples: Record<TrafficSeries, Map<number, readonly TrafficSample[]>> = {
    traffic: new Map(),
    trafficByMinute: new Map(),
  };

  constructor(private readonly options: ManagementOptions) {
    this.keyCounts = new KeyCounts(options);
    this.calls = new ControlCalls(options, controlHandlers(options, this.keyCounts));
  }

  stop(): void {
    this.calls.isStopped = true;
    this.keyCounts.stop();
  }

  /** Shows every change that this node has applied. */
  async state(): Promise<{ readonly value: ClusterState } | "noLeader"> {
    const { self, catalog, reports, directory, readOnly, scheduler, clock, level } = this.options;
    if (!level.isKnown || this.calls.isStopped) return "noLeader";
    const isCurrent = (): boolean =>
      catalog.isCurrent && reports.nodes.has(self) && directory.nodes.has(self);
    await eventually(scheduler, CATCH_UP_MS, () => this.calls.isStopped || isCurrent());
    const picture = this.options.balancing.picture();
    if (picture === undefined || this.calls.isStopped) return "noLeader";
    const rest = {
      nodeRows: directory.nodes,
      isReadOnly: (shard: number) => readOnly.has(shard),
      nowMs: clock.wallMs(),
    };
    return { value: { self, catalog: catalog.routes.catalog, picture, reports, ...rest } };
  }

  get facts(): ReadonlyMap<number, ShardFacts> {
    return this.calls.isStopped ? new Map() : readShardFacts(this.options.storage);
  }

  get failovers(): readonly Failover[] {
    return this.calls.isStopped ? [] : this.options.balancing.history.list();
  }

  /** Runs an operation on the node that its entry names. */
  perform<Name extends PerformedName>(
    name: Name,
    input: OperationMethods[Name]["request"],
  ): Promise<Managed<OperationMethods[Name]["response"]>>;
  async perform(name: ManagedName, input: never): Promise<Managed<unknown>> {
    const { administered, spread } = this.options;
    const operation: AdminOperation = OPERATIONS[name];
    const isRead = operation.audit === undefined;
    // A standby's own state can be read during a step, too.
    if (operation.runsOn === "anyNode")
      return isRead ? operation.run!(administered, input) : perform(operation, administered, input);
    const isPrompt = isRead && operation.runsOn === "currentLeader";
    if (isPrompt && (await this.state()) === "noLeader") return "noLeader";
    const reached = await (isPrompt
      ? this.read(name, input)
      : this.calls.askLeader(FIRST_GROUP, name, input, CHANGE_MS));
    if (typeof reached === "string") return isRead || reached === "notRun" ? "noLeader" : NO_ANSWER;
    if (isRead) return reached.output as Answer<unknown>;
    const { answer, index } = reached.output as Changed<unknown>;
    if (!("refusal" in answer)) await spread(index);
    return answer;
  }

  /** Returns the shards whose time was far ahead. If there are none, nothing changes. */
  async resetTime(): Promise<Managed<readonly number[]>> {
    const { balancing, scheduler } = this.options;
    const ahead = (): number[] =>
      (balancing.picture()?.shards ?? [])
        .filter(({ refusal }) => refusal === "timeAhead")
        .map(({ shard }) => shard);
    if ((await this.state()) === "noLeader") return "noLeader";
    // Leaders report once a second.
    if (!(await eventually(scheduler, CATCH_UP_MS, () => ahead().length > 0))) return { value: [] };
    const shards = ahead();
    const answer = await this.perform("resetTime", {});
    if (answer === "noLeader" || "refusal" in answer) return answer;
    const isOver = await eventually(scheduler, RESET_MS, () => ahead().length === 0);
    return isOver
      ? { value: shards }
      : refused("UNKNOWN", "Some shards have not followed the reset yet. Look at the cluster's health.");
  }

  /** Answers when this node has heard from the new leader. */
  async promote(shard: number, node: number): Promise<Managed<number>> {
    if (this.calls.siteOf(shard) === undefined) return noShard(shard);
    const reached = await this.calls.askLeader(shard, "promote", { shard, node }, CHANGE_MS);
    if (typeof reached === "string") return reached === "notRun" ? "noLeader" : NO_ANSWER;
    if (!("refusal" in reached.output)) await this.untilLed(shard, node);
    return reached.output;
  }

  /** Waits a moment for the report of the shard's leader, or of this one. */
  async untilLed(shard: number, node?: number): Promise<void> {
    const { reports, calls } = this.options;
    const leader = (): number => reports.groupOf(shard)?.leader ?? 0;
    await calls.changes.until(() => (node === undefined ? leader() !== 0 : leader() === node), CATCH_UP_MS);
  }

  /** Oldest first. Only the leader knows how far a move is. Without its answer, this node's rows must do. */
  async jobs(): Promise<readonly ManagedJob[]> {
    const { jobs, administered } = this.options;
    const reached = await this.read("listJobs", null);
    if (typeof reached !== "string") return reached.output;
    return this.calls.isStopped ? [] : jobs.list().map((job) => administered.resharding.describe(job));
  }

  /** Estimates, by shard. */
  async countKeys(): Promise<ReadonlyMap<number, number>> {
    await this.gather("keys", async (node) => {
      const reached = await this.calls.ask(node, "countKeys", null, CHANGE_MS);
      if (typeof reached === "string") return;
      for (const { shard, slotted, ordered } of reached.output) this.keys.set(shard, slotted + ordered);
    });
    return this.keys;
  }

  /** An estimate of the keys that a job will move. A split takes about half of the ordered keys. */
  async keysIn(legs: readonly Leg[]): Promise<number> {
    const counts = legs.map(async ({ source, keys }) => {
      const owned = KeySet.ofGroup(this.options.catalog.routes.catalog, source);
      const leader = this.calls.siteOf(source)?.leader ?? 0;
      const reached = await this.calls.ask(leader, "countKeys", source, READ_MS);
      const { slotted = 0, ordered = 0 } = typeof reached === "string" ? {} : (reached.output[0] ?? {});
      const orderedShare = keys.ordered.length === 0 ? 0 : keys.covers(owned.onlyOrdered) ? 1 : 0.5;
      return (slotted * keys.slotCount) / Math.max(1, owned.slotCount) + ordered * orderedShare;
    });
    return Math.round((await Promise.all(counts)).reduce((sum, count) => sum + count, 0));
  }

  /** Of all nodes together or of one, oldest first, up to the second `newest`. The samples of a node that has stopped answering stay. */
  async traffic(series: TrafficSeries, seconds: number, only?: number) {
    const { step } = TRAFFIC_SERIES[series];
    // The other nodes may not have taken their newest sample when they were asked.
    const newest = Math.floor(this.options.clock.wallMs() / 1000) - 3;
    await this.gatherTraffic(series);
    const byStep = Array.from({ length: Math.ceil(seconds / step) }, (): TrafficSample[] => []);
    for (const [node, samples] of this.samples[series]) {
      if (node !== (only ?? node)) continue;
      for (const sample of samples) byStep[Math.floor((newest - sample.second) / step)]?.push(sample);
    }
    const samples = byStep.filter(({ length }) => length > 0).map(sumOfSamples);
    return { newest, samples: samples.reverse() };
  }

  /** Copies the other nodes' latest samples, so that the charts still show what a node did before it failed. Call it every few seconds. */
  keepTraffic(series: TrafficSeries): void {
    if (!this.calls.isStopped && this.members.length <= MAX_COPYING_NODES) void this.gatherTraffic(series);
  }

  private gatherTraffic(series: TrafficSeries): Promise<unknown> {
    const { step, seconds } = TRAFFIC_SERIES[series];
    const byNode = this.samples[series];
    return this.gather(series, async (node) => {
      const from = (byNode.get(node)?.at(-1)?.second ?? 0) + 1;
      const reached = await this.calls.ask(node, series, from, READ_MS);
      if (typeof reached === "string") return;
      const kept = (byNode.get(node) ?? []).filter(({ second }) => second < from);
      byNode.set(node, [...kept, ...reached.output].slice(-seconds / step));
    });
  }

  /** Runs an operation on every node, or on one. */
  async onNodes<Name extends ActivityName>(name: Name, input: object, only?: number) {
    const { self, isConnected } = this.options;
    const nodes = this.members.filter((node) => node === (only ?? node)).sort((a, b) => a - b);
    const answers: { readonly node: number; readonly value: ActivityOutput<Name> }[] = [];
    await Promise.all(
      nodes.map(async (node) => {
        if (node !== self && !isConnected(node)) return;
        const reached = await this.calls.ask<ActivityName>(node, name, input, ACTIVITY_MS);
        const answer = typeof reached === "string" ? {} : (reached.output as object);
        if ("value" in answer) answers.push({ node, value: answer.value as ActivityOutput<Name> });
      }),
    );
    return { answers, silentNodes: nodes.filter((node) => !answers.some((each) => each.node === node)) };
  }

  /** Resolves with false if the node has no such client. */
  async closeClient(node: number, client: { id: number; address: string }): Promise<Managed<boolean>> {
    const reached = await this.calls.ask(node, "closeClient", client, ACTIVITY_MS);
    if (reached === "notRun") return refused("FAILED_PRECONDITION", `Node ${node} does not answer.`);
    if (typeof reached !== "string") return (reached.output as Changed<boolean>).answer;
    return refused("UNKNOWN", `Node ${node} has not answered. The connection may or may not be closed.`);
  }

  /** The directory also has the nodes that were removed. */
  private get members(): readonly number[] {
    return [...this.options.directory.nodes.values()].flatMap(({ node, isRemoved }) =>
      isRemoved ? [] : [node],
    );
  }

  /** Asks the leader of group 1, and does not wait for one. */
  private read<Name extends keyof Handlers>(
    name: Name,
    input: InputOf<Name>,
  ): Promise<Reached<OutputOf<Name>>> {
    const { leader } = this.options.sites[0]!;
    return this.calls.ask(leader, name, input, READ_MS, FIRST_GROUP);
  }

  /** Asks all connected nodes, at most once a second however many consoles are open. It does not wait long for slow ones. */
  private gather(what: string, ask: (node: number) => Promise<void>): Promise<unknown> {
    const { self, isConnected, scheduler, clock } = this.options;
    const latest = this.gatherings.get(what);
    if (latest !== undefined && clock.monotonicMs() < latest.untilMs) return latest.done;
    const nodes = this.members.filter((node) => node === self || isConnected(node));
    const done = new Promise<unknown>((resolve) => {
      const cancel = scheduler.after(READ_MS / 2, () => resolve(undefined));
      void Promise.all(nodes.map(ask)).then(cancel).then(resolve);
    });
    this.gatherings.set(what, { untilMs: clock.monotonicMs() + READ_MS, done });
    return done;
  }
}
