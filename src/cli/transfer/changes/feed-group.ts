// The feeds of all masters of a source, for as long as no slot moves. It keeps them connected, and knows how far Basalt lags.
import { errorText } from "../../../base/index";
import { count, size } from "../../texts";
import type { ProgressLine } from "../../progress-line";
import { shownAddress } from "../redis-address";
import { isPassing } from "../redis-connection";
import { Feed } from "../servers/feed";
import type { ReplicationLink } from "../servers/replication-link";
import type { SourceServers } from "../servers/source-servers";
import { SourceWatch } from "../servers/source-watch";
import type { StreamApplier } from "./stream-applier";
import { CopyOutdated, SLOTS_HAVE_MOVED } from "./translator";

const REFRESH_MS = 1000;
const RECONNECT_MS = 200;

export class FeedGroup {
  /** The index of a feed is that of its stream in the applier. */
  readonly feeds: readonly Feed[];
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
    this.feeds = masters.map(({ address }) => new Feed(address, masters.length));
    this.watches = this.feeds.map((feed) => new SourceWatch(() => feed.address));
    this.timer = setInterval(() => {
      if (!this.isRefreshing) void this.refresh();
    }, REFRESH_MS);
  }

  get isConnected(): boolean {
    return this.feeds.every((feed) => feed.isConnected);
  }

  close(): void {
    clearInterval(this.timer);
    for (const each of [...this.feeds, ...this.watches]) each.close();
  }

  /** Points the feeds to the masters that were last heard of. */
  followMasters(): void {
    if (this.servers.layout !== this.layout) throw new CopyOutdated(SLOTS_HAVE_MOVED);
    this.servers.masters.forEach(({ address }, at) => this.feeds[at]!.moveTo(address));
  }

  async warnIfBlind(): Promise<void> {
    const answers = await Promise.all(this.watches.map((watch) => watch.newest()));
    const reason = answers.find((answer) => typeof answer === "string");
    if (reason !== undefined) this.progress.say(`${reason} The end of this import needs INFO to succeed.`);
  }

  /** Makes one attempt for each feed that has no link. Throws `CopyOutdated` if one cannot go on. */
  async reconnect(applier: StreamApplier): Promise<void> {
    this.followMasters();
    if (this.isConnected || Date.now() < this.reconnectMs) return;
    for (const [stream, feed] of this.feeds.entries()) {
      if (feed.isConnected) continue;
      this.reportLoss(feed.link);
      try {
        const link = await feed.connect(feed.link?.received ?? applier.applied.streams[stream]);
        if (feed.hasNewDump)
          throw new CopyOutdated("Redis has restarted, or no longer has the changes since then.");
        applier.rename(stream, link.received.history);
        this.progress.say(
          `Redis goes on where the last connection has ended, at ${shownAddress(feed.address)}.`,
        );
      } catch (error) {
        if (!isPassing(error)) throw error;
      }
    }
    this.reconnectMs = Date.now() + RECONNECT_MS;
  }

  /** Hands over a part of what waits in each feed. Returns whether there was anything. */
  pushTo(applier: StreamApplier): boolean {
    const parts = this.feeds.map(({ queue }) => queue.take());
    parts.forEach((bytes, stream) => bytes !== undefined && applier.push(stream, bytes));
    return parts.some((bytes) => bytes !== undefined);
  }

  /** Tells the masters and the user how far the changes are applied. */
  noteProgress(applier: StreamApplier): void {
    let lag = 0;
    this.feeds.forEach(({ link }, stream) => {
      const { offset } = applier.applied.streams[stream]!;
      if (link !== undefined) link.appliedOffset = offset;
      lag += Math.max(0, (this.watches[stream]!.offset ?? link?.received.offset ?? 0) - offset);
    });
    const text = (): string => {
      if (!this.isConnected) return "Redis cannot be reached. Trying again.";
      return `Basalt is ${lag === 0 ? "up to date" : `${size(lag)} behind`}. ${count(applier.commandsApplied)} changes applied.`;
    };
    if (lag === 0 && this.isConnected && this.caughtUp !== applier) {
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
      if (newest.history !== "" && newest.history !== this.feeds[stream]!.link?.received.history)
        return "Another Redis server answers at this address.";
      offsets.push(newest.offset);
    }
    return offsets;
  }

  /** Resolves when a feed has bytes or has lost its link, after `wakeUp`, or after the time. */
  async wait(ms: number): Promise<void> {
    const timer = setTimeout(() => this.wakeUp(), ms);
    await Promise.race(this.feeds.map(({ queue }) => queue.wait()));
    clearTimeout(timer);
  }

  wakeUp(): void {
    for (const { queue } of this.feeds) queue.wakeUp();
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
