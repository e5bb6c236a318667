// `basalt nodes` and `basalt balancer`. Any node shows nodes and health. Everything else needs the leader of group 1.
import { machineCount, machineOf, sharesMachine } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import { NOT_FOUNDED, refused } from "../administration/refusals";
import type { Answered, Refused } from "../administration/refusals";
import type { ClusterScope } from "../cluster-scope";
import type { FailoverHistory } from "../health/failover-history";
import { shardsNeeding } from "../health/majorities";
import { problemsOf } from "../health/problems";
import { TroubleKind } from "../health/troubles";
import type { Balancer } from "./balancer";
import { isEmptied } from "./balancer-log";
import type { BalancerSettings, Settings } from "./balancer-settings";
import type { Survey, Surveyed, SurveyedNode } from "./survey";

export interface BalancerAdministrationOptions extends ClusterScope {
  readonly survey: Survey;
  readonly balancer: Balancer;
  readonly settings: BalancerSettings;
  readonly history: FailoverHistory;
}

export type NodeMessage = ReturnType<typeof messageOf>;
export type NodeList = { readonly copies: number; readonly nodes: readonly NodeMessage[] };
export type HealthList = Answered<BalancerAdministration["getHealth"]>;
export type BalancerStatus = Answered<BalancerAdministration["getBalancer"]>;

export class BalancerAdministration {
  constructor(private readonly options: BalancerAdministrationOptions) {}

  listNodes(): Answer<NodeList> {
    if (!this.options.level.isKnown) return NOT_FOUNDED;
    const picture = this.options.survey.picture();
    const neededBy = this.needsIn(picture);
    const nodes = picture.nodes.map((node) => messageOf(node, picture, neededBy(node.node)));
    return { value: { copies: picture.copies ?? 0, nodes } };
  }

  /** The function returns the shards that would lose their majority if a node stopped now. */
  private needsIn({ nodes, shards }: Surveyed): (node: number) => readonly number[] {
    const { self, reports, isConnected } = this.options;
    const works = ({ node, state, troubles }: SurveyedNode): boolean =>
      (node === self || (isConnected(node) && state === "up")) &&
      reports.nodes.get(node)?.isStopping !== true &&
      !troubles.some(({ kind }) => kind === TroubleKind.diskStuck);
    const running = new Set(nodes.filter(works).map(({ node }) => node));
    const counted = shards.map(({ shard, replicas, current }) => {
      const voters = reports.groupOf(shard)?.replicas.flatMap(({ node, isVoter }) => (isVoter ? node : []));
      return { shard, voters: voters ?? replicas, current };
    });
    return (node) => shardsNeeding(node, counted, (each) => running.has(each));
  }

  getHealth() {
    if (!this.options.level.isKnown) return NOT_FOUNDED;
    const { survey, history } = this.options;
    const picture = survey.picture();
    const shards = picture.shards.map(({ shard, shownHealth, leader, replicas, bytes, rowsPerSecond }) => {
      const { state: health, reason } = shownHealth;
      return { shard, health, reason, leader, replicas, bytes, rowsPerSecond };
    });
    return { value: { shards, failovers: history.list(), problems: problemsOf(picture) } };
  }

  async drainNode(node: number, undo: boolean): Promise<Answer<NodeList>> {
    const refusal = this.whyNotDeciding();
    if (refusal !== undefined) return refusal;
    const picture = this.options.survey.picture();
    const member = picture.nodes.find((each) => each.node === node);
    if (member === undefined) return refused("NOT_FOUND", `There is no node ${node}.`);
    const isOther = (drained: Settings["draining"][number]): boolean =>
      drained.node !== node && picture.nodes.some((each) => each.incarnation === drained.incarnation);
    const added = undo ? [] : [{ node, incarnation: member.incarnation }];
    let obstacle: string | undefined;
    // Changes follow one another, so this check sees a drain that was asked for at the same time.
    const failure = await this.change((settings) => {
      if (!undo) obstacle = whyNotDraining(node, this.options.survey.picture());
      if (obstacle !== undefined) return settings;
      return { ...settings, draining: [...settings.draining.filter(isOther), ...added] };
    });
    if (obstacle !== undefined) return refused("FAILED_PRECONDITION", obstacle);
    return failure ?? this.listNodes();
  }

  getBalancer() {
    const refusal = this.whyNotDeciding();
    if (refusal !== undefined) return refusal;
    const { self, survey, balancer } = this.options;
    const picture = survey.picture();
    const { isOn, hasJob, shards, leaderZone = "" } = picture;
    return {
      value: {
        isOn,
        node: self,
        hasJob,
        changingShards: shards.filter(({ isChanging }) => isChanging).map(({ shard }) => shard),
        obstacles: balancer.obstacles ?? [{ reason: "it waits for the reports of all nodes", shards: [] }],
        latestSteps: balancer.log.latest,
        leaderZone,
        leaders: balancer.explainLeaders(picture),
      },
    };
  }

  async setBalancer(isOn: boolean): Promise<Answer<BalancerStatus>> {
    const refusal =
      this.whyNotDeciding() ??
      (await this.change((settings) => ({ ...settings, mode: isOn ? "on" : "off" })));
    return refusal ?? this.getBalancer();
  }

  /** The zone "" ends the pin. */
  async pinLeaders(zone: string): Promise<Answer<BalancerStatus>> {
    const pin = ({ leaderZone: _before, ...settings }: Settings): Settings =>
      zone === "" ? settings : { ...settings, leaderZone: zone };
    const refusal = this.whyNotDeciding() ?? this.whyNotPinning(zone) ?? (await this.change(pin));
    return refusal ?? this.getBalancer();
  }

  async setRepairs(areOn: boolean): Promise<Answer<undefined>> {
    const change = (settings: Settings): Settings => ({ ...settings, repairs: areOn ? "on" : "off" });
    return this.whyNotDeciding() ?? (await this.change(change)) ?? { value: undefined };
  }

  private whyNotPinning(zone: string): Refused | undefined {
    if (zone === "") return undefined;
    const zones = new Set(this.options.survey.picture().nodes.map((node) => node.zone));
    if (zones.has(zone)) return undefined;
    zones.delete("");
    const advice =
      zones.size === 0 ? "Start the nodes with --zone." : `The zones are: ${[...zones].sort().join(", ")}.`;
    return refused("NOT_FOUND", `No node is in that zone. ${advice}`);
  }

  private whyNotDeciding(): Refused | undefined {
    return this.options.evaluator.available ? undefined : this.options.notLeading();
  }

  private async change(make: (settings: Settings) => Settings): Promise<Refused | undefined> {
    if (await this.options.settings.change(make)) return undefined;
    return refused(
      "UNKNOWN",
      "The leader could not confirm the change. Are enough nodes up? Run the command again.",
    );
  }
}

function whyNotDraining(node: number, { copies, nodes }: Surveyed): string | undefined {
  if (copies === undefined) {
    return "Every node of this cluster holds every shard, so no node can be drained. Set the number of copies first (basalt replicas set), or remove the node (basalt raft remove).";
  }
  const staying = nodes
    .filter(({ mayVote, isDraining, state }) => mayVote && !isDraining && state !== "lost")
    .map((other) => other.node)
    .filter((other) => other !== node && machineOf(other) !== node);
  const others = machineCount(staying);
  if (others >= copies || sharesMachine(node, staying)) return undefined;
  return `Each shard has ${copies} copies, but only ${others} other ${others === 1 ? "node" : "nodes"} could hold them. Add a node, or lower the number of copies (basalt replicas set).`;
}

function messageOf(surveyed: SurveyedNode, picture: Surveyed, neededBy: readonly number[]) {
  const { node, address, zone, state, silentMs, diskBytes, freeBytes, isShort } = surveyed;
  const held = picture.shards.filter(({ shard, replicas }) => shard === 1 || replicas.includes(node));
  return {
    node,
    address,
    zone,
    state,
    silentMs,
    diskBytes,
    freeBytes,
    isShort,
    busyPercent: surveyed.latestBusyPercent,
    drain: !surveyed.isDraining ? "" : isEmptied(node, picture) ? "drained" : "draining",
    replicas: held.length,
    leaders: picture.shards.filter(({ leader }) => leader === node).length,
    dataBytes: held.reduce((sum, { bytes }) => sum + bytes, 0),
    neededBy,
    mayStop: neededBy.length === 0,
  };
}
