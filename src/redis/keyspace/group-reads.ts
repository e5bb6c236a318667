// Runs commands over all keys on a server with several groups. They read this node's copy of each group, from pinned views that
// show everything that clients had been told when the command arrived (read-points.ts).
import type { Scheduler } from "../../base/index";
import { PinnedReader, answersOf } from "../../kv/index";
import type { Evaluator, LongReadClient, Placement, Site, Steps } from "../../kv/index";
import type { AskingClient, Forwarder } from "../forwarding/forwarder";
import type { LeaderWaits } from "../forwarding/leader-wait";
import type { GroupView } from "./group-view";
import { readPoints } from "./read-points";
import type { ReadPoint, TimeUse } from "./read-points";

/** How long this node may need to catch up with a leader. Afterwards the command fails, and its client may repeat it. */
const CATCHING_UP_MS = 2000;

export interface GroupReadsOptions {
  readonly nodeId: number;
  readonly placement: Placement;
  readonly forwarder: Forwarder | undefined;
  readonly scheduler: Scheduler;
  readonly leaderWaits: LeaderWaits;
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

export class GroupReads {
  constructor(private readonly options: GroupReadsOptions) {}

  /**
   * Runs the steps of a command. Its reply is sent in parts, as fast as the client takes them. Returns false if a group has no
   * leader for too long: then the reply must not be completed. With `onlyLed`, the steps see only the groups that this node leads.
   *
   * A change of leaders may keep the read from logging its time. Then the reply is taken back, and the steps begin again.
   */
  *run(
    client: ReadingClient,
    start: (views: readonly GroupView[]) => Steps,
    onlyLed = false,
  ): Steps<boolean> {
    for (;;) {
      const groups = yield* this.pin(client, onlyLed);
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
      for (const { reader } of groups) reader.view.release();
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
      if (leaderless === undefined) return yield* this.pinAt(client, sites, points);
      const wait = leaderWaits.of(leaderless);
      if (!wait.mayWait()) return undefined;
      yield (resume) => wait.wait(resume);
    }
  }

  private *pinAt(
    client: ReadingClient,
    sites: readonly Site[],
    points: ReadonlyMap<number, ReadPoint>,
  ): Steps<readonly PinnedGroup[] | undefined> {
    const copies = sites.flatMap((site) => {
      const { evaluator } = site;
      return evaluator === undefined ? [] : [{ site, evaluator, point: points.get(site.group) }];
    });
    const areCurrent = yield* answersOf<boolean>(
      copies.map(
        ({ evaluator, point }) =>
          (done) =>
            this.catchUp(evaluator, point?.index ?? 0, done),
      ),
    );
    if (areCurrent.includes(false)) return undefined;
    return copies.map(({ site, evaluator, point }) => new PinnedGroup(client, site, evaluator, point));
  }

  private catchUp(evaluator: Evaluator, index: number, done: (isCurrent: boolean) => void): void {
    const cancelTimeout = this.options.scheduler.after(CATCHING_UP_MS, () => {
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
