// A node's part in a recovery: it bans the lost nodes, and forces its copies of shards towards a majority.
//
// It accepts changes only from the run that has begun last. So a run that has begun on all survivors sees all that other runs can ever do.
import type { Answer } from "../../peers/index";
import type { ValueOf } from "../administration/message";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import { eventually } from "../membership/membership-change";
import { NEW_MEMBER } from "../nodes/node-row";
import type { NodeRow } from "../nodes/node-row";
import type { PlacementUpkeep } from "../replicas/placement-upkeep";
import { forcedChange } from "./copy-choice";
import { AGAIN, Mending } from "./mending";
import type { MendingScope } from "./mending";
import { archivedOf, surveyOf } from "./node-survey";
import type { SurveyScope } from "./node-survey";
import type { Archived, BEGIN, FINISH, FORCE, Survey } from "./recovery-messages";

export interface SurvivorOptions extends SurveyScope, MendingScope {
  readonly disconnect: (node: number) => void;
  readonly placement: Pick<PlacementUpkeep, "forgetConfirmations">;
}

type Done = Answer<object>;

const APPLY_MS = 10_000;
const STOPPED = refused("FAILED_PRECONDITION", "The node is stopping.");
const OVERTAKEN = refused(
  "ABORTED",
  "Another run of `basalt recover` has begun, or the node has started again.",
);

export class Survivor {
  readonly mending: Mending;
  private attempt = "";
  private isStopped = false;

  constructor(private readonly options: SurvivorOptions) {
    this.mending = new Mending(options);
  }

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
  }

  survey(): Answer<Survey> {
    return this.isStopped ? STOPPED : { value: surveyOf(this.options, this.attempt) };
  }

  async archived(): Promise<Answer<Archived>> {
    return this.isStopped ? STOPPED : { value: await archivedOf(this.options) };
  }

  begin({ attempt, cluster, lost, emptyShards }: ValueOf<typeof BEGIN>): Done {
    const { self, storage, bans, clusterId, directory, disconnect, logger, placement, reports } =
      this.options;
    if (this.isStopped) return STOPPED;
    if (attempt === "" || cluster === "" || cluster !== clusterId())
      return refused("INVALID_ARGUMENT", `A recovery names its attempt, and the cluster of node ${self}.`);
    if (lost.some(({ node, incarnation }) => node === self && incarnation === storage.incarnation))
      return refused("INVALID_ARGUMENT", `Node ${self} is not lost: it answers.`);
    const fresh = lost.filter((each) => !bans.has(each));
    bans.begin(lost);
    bans.emptyGroups = emptyShards;
    this.attempt = attempt;
    placement.forgetConfirmations();
    reports.allowLowerTerms();
    for (const { node, incarnation } of fresh)
      if ((directory.nodes.get(node)?.incarnation ?? incarnation) === incarnation) disconnect(node);
    if (fresh.length > 0)
      logger.warn({ nodes: fresh.map(({ node }) => node) }, "a recovery gives up lost nodes for good");
    return { value: {} };
  }

  /** Runs a change of the latest run. */
  within<T>({ attempt }: { readonly attempt: string }, change: () => T): T | Refused {
    if (this.isStopped) return STOPPED;
    return attempt !== "" && attempt === this.attempt ? change() : OVERTAKEN;
  }

  /** Takes one step: commits the whole log, or else changes one member. */
  async force({ shard, surviving, ...end }: ValueOf<typeof FORCE>): Promise<Done> {
    const { replicas, scheduler, logger } = this.options;
    const raft = replicas.find(({ group }) => group === shard)?.raft;
    if (raft === undefined) return AGAIN;
    // The rest of the log may change the members.
    const isCommitted = raft.status.appliedIndex === end.lastIndex;
    const change = isCommitted
      ? forcedChange(raft.replicaConfiguration, raft.replicaId, surviving)
      : undefined;
    if (!raft.force({ ...end, change })) return AGAIN;
    await eventually(scheduler, APPLY_MS, () => raft.failed || raft.status.appliedIndex > end.lastIndex);
    logger.warn(
      { group: shard, index: end.lastIndex + 1, voters: raft.configuration.voters },
      "a recovery keeps this node's copy of a shard: later writes are lost",
    );
    return { value: {} };
  }

  async finish({ dismisses }: ValueOf<typeof FINISH>): Promise<Done> {
    const { bans, catalog, clock, logger } = this.options;
    if (dismisses && !(await this.dismissLost())) return AGAIN;
    if (this.isStopped) return STOPPED;
    bans.finish(clock.wallMs(), catalog.routes.catalog.version);
    logger.info("the recovery is finished: the shards now rebuild their copies");
    return { value: {} };
  }

  /** `membership-upkeep.ts` removes them from all groups, and other nodes get their replicas. */
  private async dismissLost(): Promise<boolean> {
    const { bans, directory, evaluator, scheduler } = this.options;
    const staying = (): NodeRow[] =>
      bans.all.flatMap((ban) => {
        const row = directory.nodes.get(ban.node) ?? { ...NEW_MEMBER, ...ban, address: "", redisAddress: "" };
        return bans.has(row) && !row.isLeaving && !row.isRemoved ? [row] : [];
      });
    if (!evaluator.available) return false;
    for (const row of staying()) directory.tell({ ...row, isLeaving: true });
    return eventually(scheduler, APPLY_MS, () => staying().length === 0);
  }
}
