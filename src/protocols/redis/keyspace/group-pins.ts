// Pins a view of each of some groups: on this node's replica when that has reached the read point, or else on the group's leader.
import type { Scheduler } from "../../../base/primitives/index";
import { OwnedView, PinnedReader, answersOf, hasUsableReplica } from "../../../database/kv/index";
import type { Evaluator, LongReadClient, Placement, ReadView, Site, Steps } from "../../../database/kv/index";
import type { KeySet } from "../../../database/routing/index";
import type { AskingClient, CommandForwarder } from "../path/forwarding/command-forwarder";
import type { OwningView } from "../../../database/routing/index";
import type { GroupView } from "./group-view";
import { readPoints } from "./read-points";
import type { ReadPoint, TimeUse } from "./read-points";
import { RemoteView } from "./remote-view";

/** How long this node may need to catch up with a leader. Afterwards the command fails, and its client may repeat it. */
const CATCHING_UP_MS = 2000;
/** The same while all writes wait for it. */
const LOCKED_MS = 1000;

export interface GroupPinsOptions {
  readonly nodeId: number;
  readonly placement: Placement;
  readonly forwarder: CommandForwarder | undefined;
  readonly scheduler: Scheduler;
  /** The node stops, and its storage may have failed. */
  readonly isStopped: () => boolean;
}

/**
 * Which of this node's replicas must show all acknowledged writes. `all`, or those that it leads: `led`. With `none`, it asks for the latter,
 * but does without an answer.
 */
export type Freshness = "all" | "led" | "none";

/** `behind`: a replica has not caught up in time. A site: that group has not answered. */
export type Unpinned = "behind" | Site;

export class PinnedGroup implements GroupView, OwningView {
  readonly group: number;
  readonly reader: PinnedReader;
  readonly term: number;
  readonly operationsTotal: number;
  /** The leader has logged the time by which the reader judges expiry, or the read makes no promise about it. */
  isTimeLogged: boolean;

  /** `evaluator` is undefined for a view on another node. */
  constructor(
    client: LongReadClient,
    readonly site: Site,
    private readonly view: ReadView & { readonly hasFailed?: boolean },
    point: ReadPoint | undefined,
    private readonly evaluator?: Evaluator,
  ) {
    this.group = site.group;
    this.reader = new PinnedReader(view, (announcement) => client.announce(announcement));
    this.term = point?.term ?? evaluator?.leadershipTerm ?? 0;
    this.operationsTotal = point?.operationsTotal ?? evaluator?.statistics.operationsTotal ?? 0;
    this.isTimeLogged = point === undefined;
  }

  get owned(): KeySet | undefined {
    return this.view.owned;
  }

  /** The other node has lost the view, or this one has dropped its replica. Nothing that was read counts. */
  get hasFailed(): boolean {
    return this.evaluator === undefined
      ? this.view.hasFailed === true
      : this.site.evaluator !== this.evaluator;
  }
}

export function release(groups: readonly PinnedGroup[] = []): void {
  for (const { reader } of groups) reader.view.release();
}

export class GroupPins {
  constructor(private readonly options: GroupPinsOptions) {}

  /** The groups are in the order of `sites`. The caller must release them. */
  *pin(
    client: AskingClient & LongReadClient,
    sites: readonly Site[],
    time: Exclude<TimeUse, "log">,
    freshness: Freshness,
  ): Steps<readonly PinnedGroup[] | Unpinned> {
    const { placement, nodeId } = this.options;
    const absent = sites.filter((site) => !hasUsableReplica(placement, site, nodeId));
    const copies = sites
      .filter((site) => !absent.includes(site))
      .map((site) => ({ site, evaluator: site.evaluator! }));
    const asked = copies
      .filter(({ evaluator }) => freshness === "all" || evaluator.available)
      .map(({ site }) => site);
    const points = yield* this.ask(client, asked, time);
    const silent = freshness === "none" ? undefined : asked.find(({ group }) => !points.has(group));
    if (silent !== undefined) return silent;
    const views = new Map<Site, RemoteView>();
    try {
      const unopened = yield* this.open(absent, time, views, points);
      if (unopened !== undefined) return unopened;
      const dropped = (): Site | undefined =>
        copies.find(({ site, evaluator }) => site.evaluator !== evaluator)?.site;
      const areCurrent =
        dropped() === undefined &&
        (yield* this.catchUp(copies, points, time === "locked" ? LOCKED_MS : CATCHING_UP_MS));
      if (!areCurrent || dropped() !== undefined) return dropped() ?? "behind";
      const groups = sites.map((site) => {
        const [remote, point] = [views.get(site), points.get(site.group)];
        if (remote !== undefined) return new PinnedGroup(client, site, remote, point);
        const view = new OwnedView(site.evaluator!.views.pinApplied(point?.nowMs));
        return new PinnedGroup(client, site, view, point, site.evaluator);
      });
      views.clear();
      return groups;
    } finally {
      for (const view of views.values()) view.release();
    }
  }

  /** The read points by group. Groups without a leader are missing. */
  *ask(
    client: AskingClient & LongReadClient,
    sites: readonly Site[],
    time: TimeUse,
  ): Steps<Map<number, ReadPoint>> {
    const { forwarder, nodeId } = this.options;
    const points = yield* readPoints(client, sites, time, nodeId, forwarder);
    return new Map(points.map((point) => [point.group, point]));
  }

  /** Opens views on the leaders, and adds to `views` and `points`. Returns a group for which that has failed. */
  private *open(
    sites: readonly Site[],
    time: TimeUse,
    views: Map<Site, RemoteView>,
    points: Map<number, ReadPoint>,
  ): Steps<Site | undefined> {
    const { forwarder } = this.options;
    if (forwarder === undefined || sites.length === 0) return sites[0];
    const leaderless = sites.find(({ leader }) => forwarder.targetOf(leader) === undefined);
    if (leaderless !== undefined) return leaderless;
    for (const site of sites) views.set(site, new RemoteView(site, forwarder.nodes.calls));
    const opened = yield* answersOf<ReadPoint | undefined>(
      [...views.values()].map((view) => (done) => view.open(time, done)),
    );
    for (const point of opened) if (point !== undefined) points.set(point.group, point);
    return sites.find(({ group }) => !points.has(group));
  }

  /** Returns false if a replica has not applied its read point in time, or if the node stops. */
  private *catchUp(
    copies: readonly { readonly site: Site; readonly evaluator: Evaluator }[],
    points: ReadonlyMap<number, ReadPoint>,
    timeoutMs: number,
  ): Steps<boolean> {
    const { isStopped, scheduler } = this.options;
    if (isStopped()) return false;
    const areCurrent = yield* answersOf<boolean>(
      copies.map(({ site, evaluator }) => (done) => {
        const cancelTimeout = scheduler.after(timeoutMs, () => {
          endWait();
          done(false);
        });
        const endWait = evaluator.views.whenApplied(points.get(site.group)?.index ?? 0, () => {
          cancelTimeout();
          done(true);
        });
      }),
    );
    return !areCurrent.includes(false) && !isStopped();
  }
}
