// Builds the balancer and the health checks of one node, and runs them.
import { IDLE_POLL_MS, Periodic } from "../../../base/primitives/index";
import type { ClusterScope } from "../cluster-scope";
import { FailoverHistory } from "../health/failover-history";
import { foundedLevelOf } from "../level/node-level";
import { LeadershipBalance } from "../shards/leadership-balance";
import type { BalancedCluster } from "./balanced-cluster";
import { Balancer } from "./balancer";
import { BalancerAdministration } from "./balancer-administration";
import { BalancerSettings } from "./balancer-settings";
import { Handovers } from "./handovers";
import type { LeaderTuning } from "./leaders/leader-tuning";
import { RecentSteps } from "./recent-steps";
import { Survey } from "./survey";
import type { Surveyed } from "./survey";

/** For simulators. */
export interface BalancerTuning {
  /** False leaves a new cluster as an upgraded one. */
  readonly isOnAtFirst?: boolean;
  readonly restMs?: number;
  readonly leaders?: Partial<LeaderTuning>;
}

export interface BalancingOptions extends ClusterScope {
  readonly cluster: BalancedCluster;
  /** Whether another node is connected, has disk space, and stays. */
  readonly mayLead: (node: number) => boolean;
  readonly balancerTuning?: BalancerTuning | undefined;
}

const UPKEEP_MS = 1000;
const FIRST_LEVEL_WITH_BALANCER = 4;

export class Balancing extends Periodic {
  private isRunning = false;
  readonly administration: BalancerAdministration;
  readonly handovers: Handovers;
  private readonly survey: Survey;
  private readonly balancer: Balancer;
  readonly history: FailoverHistory;
  private readonly settings: BalancerSettings;
  private readonly leadershipBalance: LeadershipBalance;
  private isToBeTurnedOn: boolean;

  constructor(private readonly options: BalancingOptions) {
    super(options.scheduler, UPKEEP_MS, IDLE_POLL_MS);
    const { self, evaluator, config, clock, balancerTuning } = options;
    const settings = new BalancerSettings(options);
    this.settings = settings;
    const recent = new RecentSteps(clock, balancerTuning?.restMs);
    const limits = { replaceAfterMs: config.replaceAfter * 1000, splitBytes: config.splitSize };
    const survey = new Survey({ ...options, ...limits, settings, recent });
    this.survey = survey;
    const handovers = new Handovers(options);
    this.handovers = handovers;
    const history = new FailoverHistory(options);
    this.history = history;
    const balancer = new Balancer({
      ...options,
      survey,
      recent,
      leaderTuning: balancerTuning?.leaders,
      isInCharge: () => evaluator.available,
      tell: (node, message) =>
        void (node === self ? handovers.receive(message) : options.calls.tell(node, message)),
    });
    this.balancer = balancer;
    this.administration = new BalancerAdministration({ ...options, survey, balancer, settings, history });
    const isWanted = (): boolean => {
      const { mode, leaderZone } = settings.read();
      return mode === "unset" && leaderZone === undefined;
    };
    this.leadershipBalance = new LeadershipBalance({ ...options, handovers, isWanted });
    this.isToBeTurnedOn = balancerTuning?.isOnAtFirst ?? true;
  }

  /** undefined until the first members have met, and after `stop`. */
  picture(): Surveyed | undefined {
    return this.isRunning && this.options.level.isKnown ? this.survey.picture() : undefined;
  }

  get drainingNodes(): readonly number[] {
    const { draining } = this.settings.read();
    if (draining.length === 0) return [];
    return this.picture()?.nodes.flatMap(({ node, isDraining }) => (isDraining ? [node] : [])) ?? [];
  }

  /** For metrics: this node's replicas and their size, and the steps by their cause. */
  get statistics() {
    const { replicas, reports } = this.options;
    return {
      isOn: this.isRunning && this.settings.read().mode === "on",
      replicas: replicas.length,
      dataBytes: replicas.reduce((sum, { group }) => sum + (reports.groupOf(group)?.bytes ?? 0), 0),
      failoversTotal: this.history.seenTotal,
      stepsTotal: this.balancer.log.stepsTotal,
    };
  }

  override start(): void {
    this.isRunning = true;
    this.balancer.start();
    this.leadershipBalance.start();
    super.start();
    this.poll();
  }

  /** Instead of `start`, on a standby: it gives pictures, but changes nothing. */
  startWatching(): void {
    this.isRunning = true;
  }

  override stop(): void {
    super.stop();
    this.isRunning = false;
    this.settings.stop();
    this.balancer.stop();
    this.leadershipBalance.stop();
  }

  protected poll(): void {
    this.history.store();
    if (this.isToBeTurnedOn && this.options.evaluator.available) this.turnOnIfNew();
  }

  /** The founders of a new cluster turn the balancer on. An upgraded cluster waits for its operator. */
  private turnOnIfNew(): void {
    const isNew = foundedLevelOf(this.options.storage) >= FIRST_LEVEL_WITH_BALANCER;
    this.isToBeTurnedOn = isNew && this.settings.read().mode === "unset";
    if (this.isToBeTurnedOn) void this.turnOnUnlessDecided();
  }

  /** On the leader of group 1. Resolves with false if that could not be confirmed. */
  turnOnUnlessDecided(): Promise<boolean> {
    return this.settings.change((settings) =>
      settings.mode === "unset" ? { ...settings, mode: "on" } : settings,
    );
  }
}
