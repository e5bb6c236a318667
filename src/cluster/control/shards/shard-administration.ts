// Adds and removes groups for administrators, on the leader of group 1.
import type { Clock } from "../../../base/primitives/index";
import type { Refused } from "../administration/refusals";
import type { CatalogOutcome } from "../catalog/catalog-writer";
import type { Needs } from "../cluster-scope";
import { isFinished } from "../jobs/job";
import type { Job, NewGroups } from "../jobs/job";
import type { Jobs } from "../jobs/jobs";
import type { PeerCalls } from "../../../database/dispatch/index";
import type { Answer } from "../../peers/index";
import type { NodeDirectory } from "../nodes/node-directory";
import type { SharedRowCopies } from "../catalog/shared-row-copies";
import type { PlacementUpkeep } from "../replicas/placement-upkeep";
import {
  addGroup,
  addPlacedGroup,
  presentGroups,
  removeGroup,
  slotsOnRing,
} from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import type { Need, RemovalChecks } from "./removal-checks";
import type { Replica } from "./shard-groups";
import { eventually } from "../membership/membership-change";
import { STALE_CATALOG, notLeading, refused } from "../administration/refusals";

export interface ShardAdministrationOptions extends Needs<
  "replicas" | "sites" | "catalog" | "scheduler" | "logger" | "isRecovering"
> {
  readonly calls: Pick<PeerCalls, "changes">;
  readonly directory: Pick<NodeDirectory, "nodes" | "reaches">;
  /** The number of groups with which the cluster has begun. */
  readonly shards: number;
  readonly rowCopies: Pick<SharedRowCopies, "areSettled">;
  readonly jobs: Pick<Jobs, "submit" | "list" | "uses">;
  readonly placement: Pick<PlacementUpkeep, "choice">;
  readonly removal: Pick<RemovalChecks, "needOf">;
  /** `hasAllSoFar` resolves with true when the archive has all logs so far, or if it is off. */
  readonly archive: { isOn(): boolean; hasAllSoFar(): Promise<boolean> };
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** A majority of the nodes must answer, so more time would not help. */
const READ_TIMEOUT_MS = 5000;
/** Each group looks for empty slots, which takes milliseconds. */
const SETTLE_TIMEOUT_MS = 20_000;
/** A move gives way to clients. On a saturated machine, one of empty slots has taken 20 s. */
const MOVE_TIMEOUT_MS = 90_000;
/** Groups ask one another about silent transactions once a second. */
const FINISH_TIMEOUT_MS = 5000;
const ASK_AGAIN_MS = 100;
const NEED_TEXTS: Readonly<Record<Exclude<Need, "none">, string>> = {
  transaction:
    "takes part in a transaction that has not ended in all shards. Has every shard a leader? Try again later.",
  feed: "has changes that a feed has not delivered. See: basalt feed list",
  receipts:
    "still keeps the replies to its last writes, in case a node asks for them. Try again in a minute.",
  noAnswer:
    "may take part in a transaction: not all shards have answered. Has every shard a leader? Try again later.",
};

export class ShardAdministration {
  constructor(private readonly options: ShardAdministrationOptions) {}

  list(): { readonly catalogVersion: number; readonly shards: readonly ShardMessage[] } {
    const { catalog } = this.options.catalog.routes;
    return { catalogVersion: catalog.version, shards: shardsOf(catalog) };
  }

  /** Whether the first groups have their slots, and new groups have their shared rows. */
  get isSettled(): boolean {
    return this.isDistributed && this.options.rowCopies.areSettled;
  }

  /** Before that, a new group would take the id of one of the first groups, and those would never get their slots. */
  private get isDistributed(): boolean {
    return this.options.shards === 1 || this.options.catalog.routes.catalog.groups.length > 1;
  }

  /** Adds a group that takes over empty slots only. If the caller `isPatient`, the wait lasts while moves go on ending. */
  async add(wishes: NewGroups = {}, isPatient = false): Promise<Answer<ShardMessage>> {
    const { scheduler } = this.options;
    if (!this.isDistributed && !(await eventually(scheduler, READ_TIMEOUT_MS, () => this.isDistributed))) {
      return refused("ABORTED", "The first shards have not got their slots yet. Are enough nodes up?");
    }
    const outcome = await this.addByJob(wishes, isPatient);
    if ("refusal" in outcome) return outcome;
    const added = this.list().shards.find(({ groupId }) => groupId === outcome.value);
    return added === undefined
      ? refused("ABORTED", `Shard ${outcome.value} was removed again.`)
      : { value: added };
  }

  private async addByJob(wishes: NewGroups, isPatient: boolean): Promise<Answer<number>> {
    const { jobs, scheduler } = this.options;
    const submitted = await jobs.submit({ kind: "add", onlyEmpty: true, ...wishes }, "operator");
    if ("refusal" in submitted) return submitted;
    const job = (): Job => jobs.list().find(({ id }) => id === submitted.value.id) ?? submitted.value;
    const hasEnded = (): boolean => this.first.failed || isFinished(job());
    await eventually(scheduler, SETTLE_TIMEOUT_MS, hasEnded);
    for (let goesOn = isPatient; goesOn && !hasEnded() && job().state === "running";) {
      const moves = job().moved.length;
      goesOn = await eventually(scheduler, MOVE_TIMEOUT_MS, () => hasEnded() || job().moved.length > moves);
    }
    if (this.first.failed) {
      return refused(
        "UNKNOWN",
        `This node has stopped. Ask another one whether job ${submitted.value.id} has added the shard: \`basalt reshard status\`.`,
      );
    }
    const { id, state, adds } = job();
    if (state === "done" && adds !== undefined) return { value: adds };
    if (isFinished(job()))
      return refused("ABORTED", `Job ${id} has not added a shard: \`basalt reshard status\` says why.`);
    return refused(
      "UNKNOWN",
      `Job ${id} is still adding the shard. Do not add it again: \`basalt reshard status\` shows when it has ended.`,
    );
  }

  /** Adds a group without keys to the catalog, and answers with its id. If `wanted` is given, the group must get that id. */
  async found(wanted?: number, chosen?: readonly number[]): Promise<Answer<number>> {
    const { catalog, directory, scheduler, logger } = this.options;
    const { lastIndex } = this.first.status;
    // A node that is leaving must not become a member of the new group.
    if (!(await eventually(scheduler, READ_TIMEOUT_MS, () => directory.reaches(lastIndex)))) {
      return refused("ABORTED", "The leader does not know the latest members yet. Are enough nodes up?");
    }
    let id = 0;
    const { version } = catalog.routes.catalog;
    const outcome = await catalog.writer.change(version, (present) => {
      id = present.nextGroup;
      if (id !== (wanted ?? id) || this.options.isRecovering()) return "stale";
      const nodes = this.options.placement.choice(present)?.forNewGroup();
      const isFit = (node: number): boolean => this.first.configuration.voters.includes(node);
      if (nodes !== undefined) return addPlacedGroup(present, chosen?.every(isFit) === true ? chosen : nodes);
      const isLeaving = (node: number): boolean => directory.nodes.get(node)?.isLeaving === true;
      return addGroup(
        present,
        this.first.configuration.voters.filter((node) => !isLeaving(node)),
      );
    });
    if (outcome !== "changed") return this.refusalOf(outcome);
    logger.info({ group: id }, "a shard was added");
    return { value: id };
  }

  remove(id: number): Promise<Answer<undefined>> {
    return this.removeEmptied(id, () => this.options.jobs.uses(id));
  }

  /** `isNeeded` is asked at the moment of the change. */
  async removeEmptied(id: number, isNeeded = (): boolean => false): Promise<Answer<undefined>> {
    const { archive, catalog, logger, replicas } = this.options;
    // A flush or a new library still reaches the emptied group. After the removal, nobody would upload those entries.
    const { locks } = replicas[0]!.evaluator;
    const { changesOfAll } = locks;
    const isOvertaken = (): boolean => locks.changesOfAll !== changesOfAll && archive.isOn();
    const isPossible = typeof removeGroup(catalog.routes.catalog, id) !== "string";
    const need = isPossible ? await this.lastingNeedOf(id) : "none";
    if (need !== "none") return refused("FAILED_PRECONDITION", `Shard ${id} ${NEED_TEXTS[need]}`);
    if (isPossible && !(await archive.hasAllSoFar()))
      return refused(
        "FAILED_PRECONDITION",
        `The archive lacks the end of shard ${id}'s log. See: basalt archive status`,
      );
    const { version } = catalog.routes.catalog;
    const outcome = await catalog.writer.change(version, (present) => {
      if (this.options.isRecovering()) return "recovering";
      if (isNeeded()) return "needed";
      return isPossible && isOvertaken() ? "overtaken" : removeGroup(present, id);
    });
    if (outcome === "unknownGroup") return refused("NOT_FOUND", `There is no shard ${id}.`);
    if (outcome === "stale" || outcome === "notLeading" || outcome === "unknown")
      return this.refusalOf(outcome);
    if (outcome !== "changed") return refused("FAILED_PRECONDITION", obstaclesToRemoval(id)[outcome]);
    logger.info({ group: id }, "a shard was removed");
    return { value: undefined };
  }

  /** Transactions end within moments, so this waits for them. */
  private async lastingNeedOf(id: number): Promise<Need> {
    const { calls, clock, removal, scheduler, sites } = this.options;
    const endMs = clock.monotonicMs() + FINISH_TIMEOUT_MS;
    for (;;) {
      const need = await removal.needOf(id);
      if (need === "none" || need === "receipts" || clock.monotonicMs() >= endMs) return need;
      const areLed = (): boolean => sites.every(({ leader }) => leader !== 0);
      if (areLed()) await new Promise<void>((resolve) => void scheduler.after(ASK_AGAIN_MS, resolve));
      else
        await calls.changes.until(
          () => this.first.failed || areLed(),
          Math.ceil(endMs - clock.monotonicMs()),
        );
      if (this.first.failed) return "noAnswer";
    }
  }

  private get first(): Replica["raft"] {
    return this.options.replicas[0]!.raft;
  }

  private refusalOf(outcome: Exclude<CatalogOutcome, "changed">): Refused {
    const addressOf = (node: number): string => this.options.directory.nodes.get(node)?.address ?? "";
    if (outcome === "notLeading") return notLeading(this.first.report(), addressOf);
    if (outcome === "stale") return STALE_CATALOG;
    return refused("UNKNOWN", "The leader has changed. The change may still take effect: list the shards.");
  }
}

function obstaclesToRemoval(id: number) {
  const advice = "`basalt reshard merge` moves them to another shard, and removes this one.";
  return {
    recovering: `Shard ${id} may get keys back until the recovery is finished. Run: basalt recover`,
    needed: `A job moves keys from or to shard ${id}. \`basalt reshard status\` shows it.`,
    overtaken: `A command for all shards, such as a flush, has just changed shard ${id}. The archive needs that first. Try again.`,
    firstGroup: "Shard 1 stores the catalog, so it cannot be removed.",
    ownsSlots: `Shard ${id} owns slots. ${advice}`,
    ownsOrderedKeys: `Shard ${id} owns ordered keys. ${advice}`,
  };
}

export type ShardMessage = ReturnType<typeof shardsOf>[number];

/** `fairSlots` are those that the ring gives to the group. */
export function shardsOf(catalog: Catalog) {
  const present = presentGroups(catalog);
  const fair = new Map<number, number>();
  for (const group of slotsOnRing(present, catalog.ring)) fair.set(group, (fair.get(group) ?? 0) + 1);
  return present.map((groupId) => {
    const own = catalog.routes.filter(({ group }) => group === groupId);
    const slots = own.reduce((sum, { start, end }) => sum + end - start, 0);
    return { groupId, slots, fairSlots: fair.get(groupId) ?? 0, routes: own.length };
  });
}
