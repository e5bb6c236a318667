// The upstreams of all masters of a source, for as long as no slot moves. It keeps them connected, and knows how far Basalt lags.
import { errorText } from "../../../base/primitives/index";
import { count, size } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { shownAddress } from "../redis-address";
import { isPassing } from "../redis-connection";
import { Upstream } from "../servers/upstream";
import type { ReplicationLink } from "../servers/replication-link";
import type { SourceServers } from "../servers/source-servers";
import { SourceWatch } from "../servers/source-watch";
import type { StreamApplier } from "./stream-applier";
import { CopyOutdated, SLOTS_HAVE_MOVED } from "./translator";

const REFRESH_MS = 1000;
const RECONNECT_MS = 200;

export class Upstreams {
  /** The index of an upstream is that of its stream in the applier. */
  readonly upstreams: readonly Upstream[];
  readonly layout: string;
  private readonly watches: readonly SourceWatch[];
  private readonly timer: NodeJS.Timeout;
  private readonly reportedLosses = new WeakSet<ReplicationLink>();
  private isRefreshing = false;
  private reconnectMs = 0;
  /** The last applier that has been up to date. */
  private caughtUp: StreamApplier | undefined;

  constructor(
    private readonly servers: SourceServers,
    private readonly progress: ProgressLine,
  ) {
    const { masters } = servers;
    this.layout = servers.layout;
    this.upstreams = masters.map(({ address }) => new Upstream(address, masters.length));
    this.watches = this.upstreams.map((upstream) => new SourceWatch(() => upstream.address));
    this.timer = setInterval(() => {
      if (!this.isRefreshing) void this.refresh();
    }, REFRESH_MS);
  }

  get isConnected(): boolean {
    return this.upstreams.every((upstream) => upstream.isConnected);
  }

  close(): void {
    clearInterval(this.timer);
    for (const each of [...this.upstreams, ...this.watches]) each.close();
  }

  /** Points the upstreams to the masters that were last heard of. */
  followMasters(): void {
    if (this.servers.layout !== this.layout) throw new CopyOutdated(SLOTS_HAVE_MOVED);
    this.servers.masters.forEach(({ address }, at) => this.upstreams[at]!.moveTo(address));
  }

  async warnIfBlind(): Promise<void> {
    const answers = await Promise.all(this.watches.map((watch) => watch.newest()));
    const reason = answers.find((answer) => typeof answer === "string");
    if (reason !== undefined) this.progress.say(`${reason} The end of this import needs INFO to succeed.`);
  }

  /** Makes one attempt for each upstream that has no link. Throws `CopyOutdated` if one cannot go on. */
  async reconnect(applier: StreamApplier): Promise<void> {
    this.followMasters();
    if (this.isConnected || Date.now() < this.reconnectMs) return;
    for (const [stream, upstream] of this.upstreams.entries()) {
      if (upstream.isConnected) continue;
      this.reportLoss(upstream.link);
      try {
        const link = await upstream.connect(upstream.link?.received ?? applier.applied.streams[stream]);
        if (upstream.hasNewDump)
          throw new CopyOutdated("Redis has restarted, or no longer has the changes since then.");
        applier.rename(stream, link.received.history);
        this.progress.say(
          `Redis goes on where the last connection has ended, at ${shownAddress(upstream.address)}.`,
        );
      } catch (error) {
        if (!isPassing(error)) throw error;
      }
    }
    this.reconnectMs = Date.now() + RECONNECT_MS;
  }

  /** Hands over a part of what waits in each upstream. Returns whether there was anything. */
  pushTo(applier: StreamApplier): boolean {
    const parts = this.upstreams.map(({ queue }) => queue.take());
    parts.forEach((bytes, stream) => bytes !== undefined && applier.push(stream, bytes));
    return parts.some((bytes) => bytes !== undefined);
  }

  /** Tells the masters and the user how far the changes are applied. */
  noteProgress(applier: StreamApplier, hasAllSeries: boolean): void {
    let lag = 0;
    this.upstreams.forEach(({ link }, stream) => {
      const { offset } = applier.applied.streams[stream]!;
      if (link !== undefined) link.appliedOffset = offset;
      lag += Math.max(0, (this.watches[stream]!.offset ?? link?.received.offset ?? 0) - offset);
    });
    const text = (): string => {
      if (!this.isConnected) return "Redis cannot be reached. Trying again.";
      if (lag === 0 && !hasAllSeries) return "Some time series are not copied yet.";
      return `Basalt is ${lag === 0 ? "up to date" : `${size(lag)} behind`}. ${count(applier.commandsApplied)} changes applied.`;
    };
    if (lag === 0 && hasAllSeries && this.isConnected && this.caughtUp !== applier) {
      this.caughtUp = applier;
      this.progress.hurry();
    }
    this.progress.show(undefined, text);
  }

  /** How far each master is at a moment after this call, or a sentence that says why that is not known. */
  async newestOffsets(): Promise<number[] | string> {
    try {
      await this.servers.refresh();
      this.followMasters();
      if (await this.servers.haveSlotsMoved(this.layout)) throw new CopyOutdated(SLOTS_HAVE_MOVED);
    } catch (error) {
      if (error instanceof CopyOutdated) throw error;
      return errorText(error);
    }
    const offsets: number[] = [];
    for (const [stream, newest] of (
      await Promise.all(this.watches.map((watch) => watch.newest()))
    ).entries()) {
      if (typeof newest === "string") return newest;
      if (newest.history !== "" && newest.history !== this.upstreams[stream]!.link?.received.history)
        return "Another Redis server answers at this address.";
      offsets.push(newest.offset);
    }
    return offsets;
  }

  /** Resolves when an upstream has bytes or has lost its link, after `wakeUp`, or after the time. */
  async wait(ms: number): Promise<void> {
    const timer = setTimeout(() => this.wakeUp(), ms);
    await Promise.race(this.upstreams.map(({ queue }) => queue.wait()));
    clearTimeout(timer);
  }

  wakeUp(): void {
    for (const { queue } of this.upstreams) queue.wakeUp();
  }

  private reportLoss(link: ReplicationLink | undefined): void {
    if (link?.lostBecause === undefined || this.reportedLosses.has(link)) return;
    this.reportedLosses.add(link);
    this.progress.say(`The connection to Redis has ended: ${link.lostBecause}. Connecting again.`);
  }

  /** A failure leaves the masters as they were. At the end, `newestOffsets` asks again and reports it. */
  private async refresh(): Promise<void> {
    this.isRefreshing = true;
    await this.servers.refresh().catch(() => undefined);
    this.isRefreshing = false;
  }
}
