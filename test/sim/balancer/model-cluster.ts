// A cluster without data: shards are sizes and loads, and a copy takes the time that its size needs. The reports, their format, the
// survey, the planner and the balancer are the production code.
import { SeededRandom, assert, machineCount, sharesMachine } from "../../../src/base/primitives/index";
import type {
  BalancedCluster,
  ClusterLayout,
  Roster,
} from "../../../src/cluster/control/balancer/balanced-cluster";
import { Balancer } from "../../../src/cluster/control/balancer/balancer";
import type { Settings } from "../../../src/cluster/control/balancer/balancer-settings";
import { ORDERS } from "../../../src/cluster/control/balancer/handovers";
import type { LeaderTuning } from "../../../src/cluster/control/balancer/leaders/leader-tuning";
import type { Action } from "../../../src/cluster/control/balancer/planner/picture";
import { RecentSteps } from "../../../src/cluster/control/balancer/recent-steps";
import { Survey } from "../../../src/cluster/control/balancer/survey";
import { ClusterReports } from "../../../src/cluster/control/reports/cluster-reports";
import { encodeReport } from "../../../src/cluster/control/reports/report-format";
import type { LedGroup } from "../../../src/cluster/control/reports/report-format";
import { ManualTime } from "../../unit/cluster/control/manual-time";
import { serve } from "./model-clients";
import type { ModelClients, Served } from "./model-clients";

export const GiB = 2 ** 30;
const COPY_BYTES_PER_SECOND = 100 * 2 ** 20;
/** This load keeps a leader busy all the time. */
export const FULL_LOAD = 200_000;

export interface ModelNode {
  readonly node: number;
  zone: string;
  isUp: boolean;
  diskBytes: number;
  spareCores: number;
  multiKeyPercent: number;
}

export interface ModelShard {
  readonly shard: number;
  voters: number[];
  wanted: number[];
  /** Seconds until the new copy has arrived. */
  copying: number;
  leader: number;
  term: number;
  bytes: number;
  load: number;
  slots: number;
  /** A split leaves the whole load in this half. */
  hasHotKey: boolean;
  isBalancerMade: boolean;
  sibling: number;
  jobEndedMs: number;
  /** Rows that have moved away count for a minute, until they are compacted. */
  staleBytes: number;
}

interface ModelOptions {
  readonly leaderTuning?: Partial<LeaderTuning>;
  /** For each of the first nodes. The one that leads shard 1 is in charge. Otherwise one balancer is always in charge. */
  readonly hasBalancerOnEachNode?: boolean;
}

type Job = Exclude<Action, { kind: "moveLeader" | "moveReplica" }>;

export class ModelCluster implements BalancedCluster {
  readonly nodes = new Map<number, ModelNode>();
  readonly shards = new Map<number, ModelShard>();
  settings: Settings = { mode: "on", draining: [] };
  copies: number | undefined = 3;
  /** Sizes and loads in reports differ from the true ones by up to this share. */
  noise = 0;
  private givenUpMs = 0;
  readonly actions: (Action & { readonly second: number })[] = [];
  readonly traffic = { reports: 0, reportBytes: 0, orders: 0 };
  readonly warnings: string[] = [];
  seconds = 0;
  /** Their load comes on top of that of the shards. */
  clients: readonly ModelClients[] = [];
  /** For so many seconds after the leaders have gathered, threads have a fifth of their speed. */
  coldSeconds = 0;
  losesReport = (_from: number, _to: number): boolean => false;
  private readonly parts: readonly {
    readonly balancer: Balancer;
    readonly survey: Survey;
    readonly reports: ClusterReports;
  }[];
  private readonly time = new ManualTime();
  private readonly random = new SeededRandom(1);
  private job: { readonly action: Job; readonly target: ModelShard; left: number } | undefined;
  private nextShard = 1;
  private apartSecond = 0;
  private readonly firstSeconds = new Map<ModelClients, number>();
  /** The leaders that clients were last shown. */
  private map: ReadonlyMap<number, number> = new Map();
  private mapsShown = 0;

  /** Shard 1 begins with the first three nodes as its voters, and without keys. */
  constructor(nodes: number, zoneOf: (node: number) => string = () => "", options: ModelOptions = {}) {
    for (let node = 1; node <= nodes; node++) this.join(zoneOf(node));
    this.addShard([...this.nodes.keys()].slice(0, 3), { slots: 0 });
    const count = options.hasBalancerOnEachNode === true ? nodes : 1;
    this.parts = Array.from({ length: count }, (_, at) => this.newBalancer(at, options));
  }

  get balancer(): Balancer {
    return this.parts[this.inCharge]!.balancer;
  }

  get survey(): Survey {
    return this.parts[this.inCharge]!.survey;
  }

  private get inCharge(): number {
    return Math.min(this.parts.length, Math.max(1, this.shards.get(1)!.leader)) - 1;
  }

  private newBalancer(at: number, { leaderTuning }: ModelOptions): ModelCluster["parts"][number] {
    const { time } = this;
    const reports = new ClusterReports(time);
    const shared = { cluster: this, reports, recent: new RecentSteps(time), clock: time };
    const settings = { read: () => this.settings };
    const survey = new Survey({
      ...shared,
      settings,
      readOnly: new Set(),
      replaceAfterMs: 300_000,
      splitBytes: 16 * GiB,
    });
    const balancer = new Balancer({
      ...shared,
      survey,
      leaderTuning,
      isInCharge: () => at === this.inCharge,
      tell: (node, message) => this.obey(node, message),
      scheduler: time,
      logger: { info: () => undefined, warn: (_: unknown, text?: string) => void this.warnings.push(text!) },
    });
    balancer.start();
    return { balancer, survey, reports };
  }

  join(zone = "", id = this.nodes.size + 1): ModelNode {
    const node = {
      node: id,
      zone,
      isUp: true,
      diskBytes: 4096 * GiB,
      spareCores: 4,
      multiKeyPercent: 0,
    };
    this.nodes.set(node.node, node);
    return node;
  }

  addShard(voters: number[], given: Partial<ModelShard> = {}): ModelShard {
    const shard = {
      shard: this.nextShard++,
      voters,
      wanted: voters,
      copying: 0,
      leader: voters[0]!,
      term: 1,
      bytes: 0,
      load: 0,
      slots: 1024,
      hasHotKey: false,
      isBalancerMade: false,
      sibling: 0,
      jobEndedMs: 0,
      staleBytes: 0,
      ...given,
    };
    this.shards.set(shard.shard, shard);
    return shard;
  }

  /** The shards with keys. */
  get data(): ModelShard[] {
    return [...this.shards.values()].filter(({ slots }) => slots > 0);
  }

  bytesOn(node: number): number {
    return this.data.reduce((sum, { voters, bytes }) => sum + (voters.includes(node) ? bytes : 0), 0);
  }

  get reasons(): string[] {
    return (this.balancer.obstacles ?? []).map(({ reason }) => reason);
  }

  async pass(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left--) {
      this.seconds++;
      for (const shard of this.shards.values()) this.advance(shard);
      if (this.job !== undefined && --this.job.left <= 0) this.finish(this.job.action, this.job.target);
      this.report();
      this.time.pass(1000);
      // A round sets its next timer when it has started all its steps.
      while (this.time.timerCount < this.parts.length) await Promise.resolve();
    }
  }

  cancelJob(): void {
    this.shards.delete(this.job!.target.shard);
    this.job = undefined;
    this.givenUpMs = this.time.wallMs();
  }

  roster(): Roster {
    return { nodes: [...this.nodes.keys()], shards: [...this.shards.keys()] };
  }

  layout(): ClusterLayout {
    const action = this.job?.action;
    const members = [...this.nodes.keys()].map((node) => ({
      node,
      incarnation: node,
      address: "",
      isLeaving: false,
      mayVote: true,
    }));
    const shards = [...this.shards.values()].map(
      ({ shard, wanted, voters, slots, isBalancerMade, sibling, jobEndedMs }) => ({
        shard,
        replicas: wanted,
        isChanging: wanted !== voters,
        slots,
        isDivisible: slots > 1,
        jobEndedMs,
        hasKeys: slots > 0,
        isBalancerMade,
        sibling,
        isInJob:
          shard === this.job?.target.shard ||
          (action !== undefined && (!("shard" in action) || action.shard === shard)),
      }),
    );
    return { copies: this.copies, hasJob: action !== undefined, givenUpMs: this.givenUpMs, members, shards };
  }

  start(action: Exclude<Action, { kind: "moveLeader" }>): Promise<undefined> {
    this.actions.push({ ...action, second: this.seconds });
    if (action.kind === "moveReplica") {
      const shard = this.shards.get(action.shard)!;
      assert(!shard.wanted.includes(action.to), "a node gets one copy of a shard");
      shard.wanted = [...shard.wanted, action.to].filter((node) => node !== action.from && node !== 0);
      assert(machineCount(shard.wanted) === shard.wanted.length, "a machine gets one copy of a shard");
      shard.copying = 1 + shard.bytes / COPY_BYTES_PER_SECOND;
    } else {
      assert(this.job === undefined, "one job runs at a time");
      const target = action.kind === "merge" ? this.shards.get(action.into)! : this.newShard();
      this.job = { action, target, left: 20 };
    }
    return Promise.resolve(undefined);
  }

  private isUp(node: number): boolean {
    return this.nodes.get(node)?.isUp === true;
  }

  private hasMajority(voters: readonly number[]): boolean {
    return 2 * voters.filter((node) => this.isUp(node)).length > voters.length;
  }

  private advance(shard: ModelShard): void {
    if (shard.staleBytes > 0 && this.time.wallMs() > shard.jobEndedMs + 60_000) shard.staleBytes = 0;
    if (!this.hasMajority(shard.voters)) {
      shard.leader = 0;
      return;
    }
    const { wanted, voters } = shard;
    if (
      wanted !== voters &&
      wanted.every((node) => voters.includes(node) || this.isUp(node)) &&
      --shard.copying <= 0
    ) {
      assert(this.hasMajority(wanted), "no change takes a shard's majority away");
      shard.voters = wanted;
    }
    if (this.isUp(shard.leader) && shard.voters.includes(shard.leader)) return;
    shard.leader = shard.voters.find((node) => this.isUp(node))!;
    shard.term++;
  }

  private obey(from: number, message: Buffer): void {
    this.traffic.orders++;
    for (const { group, term, to } of ORDERS.ofMessage(message)!) {
      const shard = this.shards.get(group)!;
      this.actions.push({ kind: "moveLeader", shard: group, from, to, second: this.seconds });
      if (shard.leader !== from || shard.term !== term || !this.isUp(to)) continue;
      shard.leader = to;
      shard.term++;
    }
  }

  private newShard(): ModelShard {
    const nodes = [...this.nodes.keys()].filter((node) => this.isUp(node));
    nodes.sort((one, other) => this.bytesOn(one) - this.bytesOn(other));
    const apart = nodes.filter((node, at) => !sharesMachine(node, nodes.slice(0, at)));
    return this.addShard(apart.slice(0, this.copies), { slots: 0, isBalancerMade: true });
  }

  private finish(action: Job, target: ModelShard): void {
    this.job = undefined;
    const { data } = this;
    const source = this.shards.get("shard" in action ? action.shard : 1)!;
    // The model adds several shards one by one.
    if (action.kind === "addShard" || (action.kind === "addShards" && source.slots === 0))
      for (const shard of data) this.transfer(shard, target, 1 / (data.length + 1));
    else this.transfer(source, target, action.kind === "split" ? 0.5 : 1);
    if (action.kind === "merge") this.shards.delete(source.shard);
    if (action.kind === "split") [source.sibling, target.sibling] = [target.shard, source.shard];
  }

  private transfer(source: ModelShard, target: ModelShard, share: number): void {
    source.staleBytes += Math.round(source.bytes * share);
    target.jobEndedMs = this.time.wallMs();
    source.jobEndedMs = target.jobEndedMs;
    for (const field of source.hasHotKey
      ? (["bytes", "slots"] as const)
      : (["bytes", "slots", "load"] as const)) {
      const part = Math.round(source[field] * share);
      source[field] -= part;
      target[field] += part;
    }
  }

  private serve(): Served {
    const leaders = new Map(this.data.map(({ shard, leader }) => [shard, leader]));
    for (const clients of this.clients) {
      const first = this.firstSeconds.get(clients) ?? this.seconds;
      this.firstSeconds.set(clients, first);
      if (clients.readsMapEvery === undefined || (this.seconds - first) % clients.readsMapEvery > 0) continue;
      this.map = leaders;
      this.mapsShown++;
    }
    const isApart = new Set(leaders.values()).size > 1;
    if (isApart) this.apartSecond = this.seconds;
    const isCold = !isApart && this.seconds - this.apartSecond <= this.coldSeconds;
    return serve(this.clients, leaders, this.map, isCold ? FULL_LOAD / 5 : FULL_LOAD);
  }

  private report(): void {
    const led = new Map<number, LedGroup[]>([...this.nodes.keys()].map((node) => [node, []]));
    const used = new Map<number, number>();
    const waver = (value: number): number =>
      Math.round(value * (1 + (this.noise * (this.random.below(201) - 100)) / 100));
    const served = this.serve();
    for (const { shard, leader, term, bytes, staleBytes, load, voters, wanted } of this.shards.values()) {
      const replicas = (wanted === voters ? voters : [...new Set([...voters, ...wanted])]).map((node) => {
        return { node, isVoter: voters.includes(node), isAnswering: this.isUp(node), lagMs: 0 };
      });
      for (const node of voters) used.set(node, (used.get(node) ?? 0) + bytes);
      led.get(leader)?.push({
        group: shard,
        term,
        bytes: waver(bytes + staleBytes),
        rowsPerSecond: waver(load + served.rowsOf(shard)),
        leaderlessMs: 0,
        replicas,
      });
    }
    for (const node of this.nodes.values()) {
      if (!node.isUp) continue;
      const groups = led.get(node.node)!;
      const load = groups.reduce((sum, { group }) => sum + waver(this.shards.get(group)!.load), 0);
      const arrivals = served.arrivalsAt(node.node);
      const message = encodeReport({
        groups,
        isShort: false,
        isStopping: false,
        hasRehearsed: false,
        uptimeSeconds: this.seconds,
        freeBytes: Math.max(0, node.diskBytes - (used.get(node.node) ?? 0)),
        busyPercent: Math.min(100, Math.round((100 * load) / FULL_LOAD + served.busyPercentOf(node.node))),
        ...(arrivals && { arrivals: { ...arrivals, perSecond: waver(arrivals.perSecond) } }),
        ...(node.node === 1 && { mapsShown: this.mapsShown }),
        ...node,
      });
      for (const [at, { reports }] of this.parts.entries())
        if (!this.losesReport(node.node, at + 1)) reports.receive(message);
      this.traffic.reports++;
      this.traffic.reportBytes += message.length;
    }
    for (const { reports } of this.parts) reports.expire();
  }
}
