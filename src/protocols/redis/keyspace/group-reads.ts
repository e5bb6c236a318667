// Runs commands over all keys on a server with several groups. They read pinned views that show everything that clients had been told
// when the command arrived (read-points.ts), and that have each slot exactly once (coverage.ts).
import type { Clock } from "../../../base/primitives/index";
import { coverAllSlots } from "../../../database/routing/index";
import { AllKeysLock } from "../../../database/transactions/index";
import { answerOf, answersOf, atOneStep, hasUsableReplica, holdsReplica } from "../../../database/kv/index";
import type { Coordinator, LockEvent } from "../../../database/transactions/index";
import type { LongReadClient, Site, Steps } from "../../../database/kv/index";
import type { LeaderWaits } from "../../../database/dispatch/index";
import type { Route } from "../../../database/routing/index";
import type { AskingClient } from "../path/forwarding/command-forwarder";
import { GroupPins, release } from "./group-pins";
import type { Freshness, GroupPinsOptions, PinnedGroup } from "./group-pins";
import type { GroupView } from "./group-view";
import { LockTurns } from "./lock-turns";

/** How often all keys are locked in vain before the command fails. */
const LOCKED_TRIES = 3;
/** The copy of the catalog follows the rows of group 1 within a moment, and slots change hands within one. Both may wait for an election. */
const TIMEOUT_MS = 10_000;
/** The same for a read that must answer without leaders. */
const APPLIED_TIMEOUT_MS = 500;

/**
 * - `led`: only the groups that this node leads. `replicas`: only those of which it has a replica.
 * - `oneMoment`: all groups as they were at one moment, which stops their writes for a few round trips. For a client
 *   that accepts stale reads, that is the same as `all`.
 * - `applied`: all groups, and this node's replicas as it has applied them. Such a read waits for no election. `ledApplied`: the same for the
 *   groups that this node leads.
 * - Slots: the same for the one group that owns them.
 */
export type ReadScope =
  | "all"
  | "led"
  | "replicas"
  | "oneMoment"
  | "applied"
  | "ledApplied"
  | readonly number[];

export interface GroupReadsOptions extends GroupPinsOptions {
  readonly clock: Clock;
  readonly leaderWaits: LeaderWaits;
  readonly coordinator: Coordinator | undefined;
}

/** The client of a command over all keys. */
export interface ReadingClient extends AskingClient, LongReadClient {
  /** READONLY: data that this node has applied are good enough. */
  readonly acceptsStaleReads: boolean;
  readonly replies: { takeBack(): boolean };
  cancel: (() => void) | undefined;
}

/** A read that has lost its views this often gives up. */
const MAX_TRIES = 20;

export class GroupReads {
  private readonly pins: GroupPins;
  private readonly turns: LockTurns;

  constructor(private readonly options: GroupReadsOptions) {
    this.pins = new GroupPins(options);
    this.turns = new LockTurns(options);
  }

  /**
   * Runs the steps of a command. Its reply is sent in parts, as fast as the client takes them. Returns false if a group has no
   * leader for too long: then the reply must not be completed.
   *
   * A change of leaders may keep the read from logging its time, and a view on another node may be lost. Then the reply is taken back, and the steps begin again.
   */
  *run(
    client: ReadingClient,
    start: (views: readonly GroupView[]) => Steps,
    scope: ReadScope = "all",
  ): Steps<boolean> {
    for (let tries = 0; tries < MAX_TRIES; tries++) {
      const groups = yield* scope === "oneMoment" ? this.pinTogether(client) : this.pin(client, scope);
      if (groups === undefined) return false;
      if (yield* this.read(client, groups, start)) return true;
      if (client.hasLeft || !client.replies.takeBack()) return false;
    }
    return false;
  }

  /** Runs the steps and releases the views. Returns false if a view has failed, or if a group could not log the time. */
  private *read(
    client: ReadingClient,
    groups: readonly PinnedGroup[],
    start: (views: readonly GroupView[]) => Steps,
  ): Steps<boolean> {
    client.cancel = () => {
      for (const { reader } of groups) reader.view.cancel();
    };
    const steps = start(groups);
    try {
      for (;;) {
        if (groups.some(({ hasFailed }) => hasFailed)) return false;
        const step = steps.next();
        const request = step.done === true ? undefined : step.value;
        if (request === "load") {
          yield* answersOf<void>(
            groups.map(
              ({ reader }) =>
                (arrived) =>
                  reader.load(arrived),
            ),
          );
        } else if (typeof request === "function") {
          yield request;
        } else {
          if (!(yield* this.logTimes(client, groups))) return false;
          if (request === undefined) return true;
          yield (resume) => client.sendPart(resume);
          yield request;
        }
      }
    } finally {
      steps.return();
      release(groups);
    }
  }

  /** Pins the groups of a scope, as soon as they have leaders and own all its slots. */
  private *pin(client: ReadingClient, scope: ReadScope): Steps<readonly PinnedGroup[] | undefined> {
    const { clock, leaderWaits, placement } = this.options;
    const isApplied = scope === "applied" || scope === "ledApplied" || typeof scope !== "string";
    const beganMs = clock.monotonicMs();
    let freshness: Freshness = isApplied ? "none" : client.acceptsStaleReads ? "led" : "all";
    for (;;) {
      const { slotRoutes } = placement;
      const sites = this.sitesOf(scope);
      const pinned = yield* atOneStep(
        placement.standby,
        () => this.pins.pin(client, sites, "read", freshness),
        (found) => release(typeof found === "string" || "group" in found ? undefined : found),
      );
      if (pinned === undefined) continue;
      if (pinned === "behind") return undefined;
      if ("group" in pinned && !isApplied) {
        const wait = leaderWaits.of(pinned);
        if (wait === undefined) return undefined;
        yield (resume) => wait(resume);
        continue;
      }
      if (!("group" in pinned)) {
        if (this.areComplete(pinned, scope, slotRoutes)) return pinned;
        // Replicas that lag by different amounts may disagree about owners for long.
        if (pinned.some(({ owned }) => owned !== undefined)) freshness = "all";
        release(pinned);
      }
      // A slot has no owner during its cutover, and other commands on its keys wait for that, too.
      const isPatient = !isApplied || (typeof scope !== "string" && freshness === "all");
      if (clock.monotonicMs() - beganMs >= (isPatient ? TIMEOUT_MS : APPLIED_TIMEOUT_MS)) return undefined;
      yield (resume) => void leaderWaits.changes.beforeRetry(undefined, resume);
    }
  }

  private sitesOf(scope: ReadScope): readonly Site[] {
    const { nodeId, placement } = this.options;
    if (typeof scope !== "string") return [placement.siteOf(scope[0]!)];
    if (scope === "led" || scope === "ledApplied")
      return placement.all.filter(({ leader, evaluator }) => leader === nodeId && evaluator !== undefined);
    return placement.all.filter((site) => scope !== "replicas" || hasUsableReplica(placement, site, nodeId));
  }

  /** `routes` are from before the views were pinned. */
  private areComplete(
    groups: readonly PinnedGroup[],
    scope: ReadScope,
    routes: readonly Route[] | undefined,
  ): boolean {
    if (scope === "led" || scope === "ledApplied") return true;
    if (scope === "replicas") return this.areAllReplicas(groups);
    if (typeof scope !== "string") return scope.every((slot) => groups[0]!.owned?.hasSlot(slot) !== false);
    return this.areAll(groups.map(({ site }) => site)) && coverAllSlots(groups, routes);
  }

  /** While it caught up, this node may have heard of further groups. */
  private areAllReplicas(groups: readonly PinnedGroup[]): boolean {
    const { nodeId, placement } = this.options;
    const pinned = new Set(groups.map(({ site }) => site));
    const isMissing = (site: Site): boolean =>
      holdsReplica(placement, site.group, nodeId) && !pinned.has(site);
    return placement.isCurrent !== false && !placement.all.some(isMissing);
  }

  /** Whether no group is missing. This node's copy of group 1 must have caught up, because it has the catalog. */
  private areAll(sites: readonly Site[]): boolean {
    const { all, isCurrent } = this.options.placement;
    return isCurrent !== false && all.length === sites.length && all.every((site, at) => site === sites[at]);
  }

  private *pinTogether(client: ReadingClient): Steps<readonly PinnedGroup[] | undefined> {
    const { coordinator, placement } = this.options;
    for (let tries = 0; tries < LOCKED_TRIES; tries++) {
      // The copies catch up first, so that the writes wait for little.
      const apart = yield* this.pin(client, "all");
      const locks = placement.only === undefined && !client.acceptsStaleReads;
      if (apart === undefined || !locks || coordinator === undefined) return apart;
      release(apart);
      const together = yield* this.turns.run(this.pinLocked(client, new AllKeysLock(coordinator)));
      if (together !== undefined) return together;
    }
    return undefined;
  }

  private *pinLocked(client: ReadingClient, lock: AllKeysLock): Steps<readonly PinnedGroup[] | undefined> {
    const { placement } = this.options;
    const sites = [...placement.all];
    let groups: readonly PinnedGroup[] | undefined;
    let event: LockEvent | undefined;
    try {
      event = yield* answerOf<LockEvent>((told) => lock.lock(told));
      while (event === "locked") {
        release(groups);
        groups = undefined;
        const { slotRoutes } = placement;
        const pinned = yield* this.pins.pin(client, sites, "locked", "all");
        if (pinned === "behind" || "group" in pinned) return undefined;
        groups = pinned;
        if (!this.areComplete(groups, "all", slotRoutes)) return undefined;
        for (const group of groups) group.isTimeLogged = true;
        event = yield* answerOf<LockEvent>((told) => lock.unlock(told));
      }
      return event === "held" ? groups : undefined;
    } finally {
      lock.cancel();
      if (event !== "held") release(groups);
    }
  }

  /** Before a reply that leaves out an expired key, its group must log the time. Returns false if it has another leader by now. */
  private *logTimes(client: ReadingClient, groups: readonly PinnedGroup[]): Steps<boolean> {
    const due = groups.filter(({ reader, isTimeLogged }) => reader.needsFixedTime && !isTimeLogged);
    if (due.length === 0 || this.options.placement.standby !== undefined) return true;
    const sites = due.map(({ site }) => site);
    const points = yield* this.pins.ask(client, sites, "log");
    for (const each of due) each.isTimeLogged = points.get(each.site.group)?.term === each.term;
    return due.every(({ isTimeLogged }) => isTimeLogged);
  }
}
