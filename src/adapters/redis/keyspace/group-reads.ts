// Runs commands over all keys on a server with several groups. They read this node's copy of each group, from pinned views that
// show everything that clients had been told when the command arrived (read-points.ts).
import { Level } from "../../../base/index";
import type { ClusterLevel, Scheduler } from "../../../base/index";
import { AllKeysLock } from "../../../transactions/index";
import { PinnedReader, answerOf, answersOf } from "../../../kv/index";
import type { Coordinator, LockEvent } from "../../../transactions/index";
import type { Evaluator, LongReadClient, Placement, Site, Steps } from "../../../kv/index";
import type { LeaderWaits } from "../../../dispatch/index";
import type { AskingClient, CommandForwarder } from "../forwarding/command-forwarder";
import type { GroupView } from "./group-view";
import { readPoints } from "./read-points";
import type { ReadPoint, TimeUse } from "./read-points";

/** How long this node may need to catch up with a leader. Afterwards the command fails, and its client may repeat it. */
const CATCHING_UP_MS = 2000;
/** The same while all writes wait for it, and how often that is tried. */
const LOCKED_MS = 1000;
const LOCKED_TRIES = 3;
/** The copy of the catalog follows the rows of group 1 within a moment. */
const CATALOG_POLL_MS = 20;

/**
 * `led`: only the groups that this node leads. `oneMoment`: all groups as they were at one moment, which stops their writes for a few
 * round trips. Below its level, and for a client that accepts stale reads, that is the same as `all`.
 */
export type ReadScope = "all" | "led" | "oneMoment";

export interface GroupReadsOptions {
  readonly nodeId: number;
  readonly placement: Placement;
  readonly forwarder: CommandForwarder | undefined;
  readonly scheduler: Scheduler;
  readonly leaderWaits: LeaderWaits;
  readonly coordinator: Coordinator | undefined;
  readonly level: ClusterLevel;
  /** The node stops, and its storage may have failed. */
  readonly isStopped: () => boolean;
}

/** The client of a command over all keys. */
export interface ReadingClient extends AskingClient, LongReadClient {
  /** READONLY: data that this node has applied are good enough. */
  readonly acceptsStaleReads: boolean;
  readonly replies: { takeBack(): boolean };
  callOff: (() => void) | undefined;
}

class PinnedGroup implements GroupView {
  readonly reader: PinnedReader;
  readonly term: number;
  readonly operationsTotal: number;
  /** The leader has logged the time by which the reader judges expiry, or the read makes no promise about it. */
  isTimeLogged: boolean;

  constructor(
    client: LongReadClient,
    readonly site: Site,
    evaluator: Evaluator,
    point: ReadPoint | undefined,
  ) {
    const view = evaluator.views.pinApplied(point?.nowMs);
    this.reader = new PinnedReader(view, (announcement) => client.announce(announcement));
    this.term = point?.term ?? evaluator.leadershipTerm;
    this.operationsTotal = point?.operationsTotal ?? evaluator.statistics.operationsTotal;
    this.isTimeLogged = point === undefined;
  }
}

function release(groups: readonly PinnedGroup[] = []): void {
  for (const { reader } of groups) reader.view.release();
}

export class GroupReads {
  constructor(private readonly options: GroupReadsOptions) {}

  /**
   * Runs the steps of a command. Its reply is sent in parts, as fast as the client takes them. Returns false if a group has no
   * leader for too long: then the reply must not be completed.
   *
   * A change of leaders may keep the read from logging its time. Then the reply is taken back, and the steps begin again.
   */
  *run(
    client: ReadingClient,
    start: (views: readonly GroupView[]) => Steps,
    scope: ReadScope = "all",
  ): Steps<boolean> {
    for (;;) {
      const groups = yield* scope === "oneMoment"
        ? this.pinTogether(client)
        : this.pin(client, scope === "led");
      if (groups === undefined) return false;
      if (yield* this.read(client, groups, start)) return true;
      if (!client.replies.takeBack()) return false;
    }
  }

  /** Runs the steps and releases the views. Returns false if a group could not log the time. */
  private *read(
    client: ReadingClient,
    groups: readonly PinnedGroup[],
    start: (views: readonly GroupView[]) => Steps,
  ): Steps<boolean> {
    client.callOff = () => {
      for (const { reader } of groups) reader.view.callOff();
    };
    const steps = start(groups);
    try {
      for (;;) {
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

  /** Pins the groups when this node's copies have reached the read points. */
  private *pin(client: ReadingClient, onlyLed: boolean): Steps<readonly PinnedGroup[] | undefined> {
    const { nodeId, placement, leaderWaits } = this.options;
    for (;;) {
      const sites = placement.all.filter(({ leader }) => !onlyLed || leader === nodeId);
      const current = sites.filter((site) => !client.acceptsStaleReads || site.evaluator?.available === true);
      const points = yield* this.ask(client, current, "read");
      const leaderless = current.find(({ group }) => !points.has(group));
      if (leaderless === undefined) {
        const groups = yield* this.pinAt(client, sites, points, CATCHING_UP_MS);
        if (groups === undefined || onlyLed || this.areAll(sites)) return groups;
        release(groups);
        yield (resume) => void this.options.scheduler.after(CATALOG_POLL_MS, resume);
        continue;
      }
      const wait = leaderWaits.of(leaderless);
      if (wait === undefined) return undefined;
      yield (resume) => wait(resume);
    }
  }

  /** Whether no group is missing. This node's copy of group 1 must have caught up, because it has the catalog. */
  private areAll(sites: readonly Site[]): boolean {
    const { all, isCurrent } = this.options.placement;
    return isCurrent !== false && all.length === sites.length && all.every((site, at) => site === sites[at]);
  }

  private *pinTogether(client: ReadingClient): Steps<readonly PinnedGroup[] | undefined> {
    const { coordinator, level, placement } = this.options;
    for (let tries = 0; tries < LOCKED_TRIES; tries++) {
      // The copies catch up first, so that the writes wait for little.
      const apart = yield* this.pin(client, false);
      // A node of a new cluster knows the level only when there are leaders.
      const locks =
        placement.only === undefined && !client.acceptsStaleReads && level.understands(Level.commonMoment);
      if (apart === undefined || !locks || coordinator === undefined) return apart;
      release(apart);
      const together = yield* this.pinLocked(client, new AllKeysLock(coordinator));
      if (together !== undefined) return together;
    }
    return undefined;
  }

  private *pinLocked(client: ReadingClient, lock: AllKeysLock): Steps<readonly PinnedGroup[] | undefined> {
    const sites = [...this.options.placement.all];
    let groups: readonly PinnedGroup[] | undefined;
    let event: LockEvent | undefined;
    try {
      event = yield* answerOf<LockEvent>((told) => lock.lock(told));
      while (event === "locked") {
        release(groups);
        groups = undefined;
        const points = yield* this.ask(client, sites, "locked");
        if (points.size === sites.length) groups = yield* this.pinAt(client, sites, points, LOCKED_MS);
        if (groups === undefined || !this.areAll(sites)) return undefined;
        for (const group of groups) group.isTimeLogged = true;
        event = yield* answerOf<LockEvent>((told) => lock.unlock(told));
      }
      return event === "held" ? groups : undefined;
    } finally {
      lock.callOff();
      if (event !== "held") release(groups);
    }
  }

  private *pinAt(
    client: ReadingClient,
    sites: readonly Site[],
    points: ReadonlyMap<number, ReadPoint>,
    timeoutMs: number,
  ): Steps<readonly PinnedGroup[] | undefined> {
    const { isStopped } = this.options;
    if (isStopped()) return undefined;
    const copies = sites.flatMap((site) => {
      const { evaluator } = site;
      return evaluator === undefined ? [] : [{ site, evaluator, point: points.get(site.group) }];
    });
    const areCurrent = yield* answersOf<boolean>(
      copies.map(
        ({ evaluator, point }) =>
          (done) =>
            this.catchUp(evaluator, point?.index ?? 0, timeoutMs, done),
      ),
    );
    if (areCurrent.includes(false) || isStopped()) return undefined;
    return copies.map(({ site, evaluator, point }) => new PinnedGroup(client, site, evaluator, point));
  }

  private catchUp(
    evaluator: Evaluator,
    index: number,
    timeoutMs: number,
    done: (isCurrent: boolean) => void,
  ): void {
    const cancelTimeout = this.options.scheduler.after(timeoutMs, () => {
      endWait();
      done(false);
    });
    const endWait = evaluator.views.whenApplied(index, () => {
      cancelTimeout();
      done(true);
    });
  }

  /** Before a reply that leaves out an expired key, its group must log the time. Returns false if it has another leader by now. */
  private *logTimes(client: ReadingClient, groups: readonly PinnedGroup[]): Steps<boolean> {
    const due = groups.filter(({ reader, isTimeLogged }) => reader.needsFixedTime && !isTimeLogged);
    if (due.length === 0) return true;
    const sites = due.map(({ site }) => site);
    const points = yield* this.ask(client, sites, "log");
    for (const each of due) each.isTimeLogged = points.get(each.site.group)?.term === each.term;
    return due.every(({ isTimeLogged }) => isTimeLogged);
  }

  private *ask(
    client: ReadingClient,
    sites: readonly Site[],
    time: TimeUse,
  ): Steps<ReadonlyMap<number, ReadPoint>> {
    const { forwarder, nodeId } = this.options;
    const points = yield* readPoints(client, sites, time, nodeId, forwarder);
    return new Map(points.map((point) => [point.group, point]));
  }
}
