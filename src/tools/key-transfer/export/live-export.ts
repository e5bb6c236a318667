// `basalt export redis://…`: copies all keys to Redis or Valkey, and with --follow all later changes, until the user switches over.
//
// The target's marker holds all progress. So there is one way to recover, whether the command, a node of Basalt or the target has
// failed: connect to both again, read the marker, and go on from there.
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../../base/primitives/index";
import type { LeftOut } from "../../../base/config/index";
import type { ProgressLine } from "../../terminal/index";
import { duration } from "../../terminal/index";
import { FIRST_CURSOR } from "../key-scan";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { RedisConnection, isPassing, timeOf } from "../redis-connection";
import { checkExport } from "./check-export";
import { ExportFeed, newFeedName } from "./export-feed";
import { ExportReport } from "./export-report";
import { DATABASES, ExportSource } from "./export-source";
import { ExportTarget, checkKindOfTarget } from "./export-target";
import type { RedisTargetOptions } from "./export-target";
import type { ExportCheckpoint } from "./marker";
import { Mirror, feedGone } from "./mirror";
import { Omissions } from "./omissions";

const RETRY_MS = 250;
/** Changes of a key within this time share one copy. */
const MIN_ROUND_MS = 25;
/** After Ctrl-C, and in a single copy, a server may be away for this long. An election takes less. */
const END_TIMEOUT_MS = 15_000;
const MAX_CLOCK_DIFFERENCE_MS = 1000;

export interface ExportOptions {
  readonly server: RedisAddress;
  readonly target: RedisTargetOptions;
  readonly mode: "copy" | "follow" | "check";
  /** The user has agreed that the target's data are deleted. */
  readonly mayDelete: boolean;
  readonly leftOut: readonly LeftOut[];
  readonly feedBytes: number | undefined;
  /** Calls its argument when the user wants to end the command. */
  readonly onInterrupt: ((handler: () => void) => void) | undefined;
}

/** Returns whether a comparison has found that the target has everything. */
export function exportLive(options: ExportOptions, progress: ProgressLine): Promise<boolean> {
  const live = new LiveExport(options, progress);
  return options.mode === "check" ? live.check() : live.run();
}

class LiveExport {
  private readonly report: ExportReport;
  private readonly omissions: Omissions;
  private readonly runName = randomBytes(4).toString("hex");
  /** The given node, and the others that it has named. The first one is tried next. */
  private nodes: RedisAddress[];
  /** Set once the target's marker names it. Until then, each failure is final, so that a mistake shows at once. */
  private feedName: string | undefined;
  private hasFeed = false;
  private hasCopied = false;
  private isInterrupted = false;
  /** Since when the export makes no progress; monotonic. */
  private failingSinceMs: number | undefined;

  constructor(
    private readonly options: ExportOptions,
    private readonly progress: ProgressLine,
  ) {
    this.report = new ExportReport(progress);
    this.omissions = new Omissions(options.leftOut, progress);
    this.nodes = [options.server];
  }

  async check(): Promise<boolean> {
    await (await RedisConnection.open(this.options.target.address)).use(checkKindOfTarget);
    return this.compare();
  }

  async run(): Promise<boolean> {
    const { options, progress } = this;
    if (options.mode === "follow")
      options.onInterrupt?.(() => {
        this.isInterrupted = true;
      });
    let isComplete: boolean;
    try {
      isComplete = await this.withSource((source) => this.transfer(source));
      await this.removeFeed();
    } catch (error) {
      await this.leaveAfter(error);
      throw error;
    }
    if (!isComplete) {
      progress.say(
        "The copy is not complete. To begin anew, start the command again with --replace-all yes.",
      );
      return false;
    }
    progress.say("The copy has ended. Comparing both sides.");
    if (!(await this.compare())) {
      progress.say(
        "The target does not have everything. Writes to either side since the end of the copy also show as differences.",
      );
      return false;
    }
    const rest = options.leftOut.length === 0 ? "" : `, except for --leave-out ${options.leftOut.join(",")}`;
    progress.say(`The target has everything that Basalt has${rest}. Later changes are not copied.`);
    return true;
  }

  private compare(): Promise<boolean> {
    return this.withSource((source) =>
      checkExport(source, this.options.target, this.omissions, this.progress),
    );
  }

  /** Repeats `use` after passing failures, with new connections and the next node. */
  private async withSource<T>(use: (source: ExportSource) => Promise<T>): Promise<T> {
    for (this.failingSinceMs = undefined; ; await sleep(RETRY_MS)) {
      let source: ExportSource | undefined;
      try {
        source = await ExportSource.open(this.nodes[0]!);
        const nodes = [...this.nodes, ...(await source.nodes())];
        this.nodes = nodes.filter(
          (node, at) => nodes.findIndex((each) => shownAddress(each) === shownAddress(node)) === at,
        );
        return await use(source);
      } catch (error) {
        if (this.feedName === undefined || !isPassing(error)) throw error;
        this.failingSinceMs ??= performance.now();
        const waitsForever = this.options.mode === "follow" && !this.isInterrupted;
        if (!waitsForever && performance.now() - this.failingSinceMs > END_TIMEOUT_MS) throw error;
        this.report.tryAgain(error);
        if (source === undefined) this.nodes.push(this.nodes.shift()!);
      } finally {
        source?.close();
      }
    }
  }

  /** Returns false if the user has ended the command during the first copy. */
  private async transfer(source: ExportSource): Promise<boolean> {
    const { omissions, report } = this;
    const follows = this.options.mode === "follow";
    const target = await ExportTarget.open(this.options.target, (sentence) => report.warn(sentence));
    try {
      if (this.feedName === undefined) await this.warnAtStart(source, target);
      const place = (await this.resume(source, target)) ?? (await this.begin(source, target));
      const feed = follows ? new ExportFeed(source.connection, place.feed) : undefined;
      const mirror = new Mirror({ source, target, feed, omissions, report }, place);
      await mirror.catchUp();
      for (;;) {
        this.hasCopied ||= !mirror.isCopying;
        if (this.isInterrupted || (!follows && !mirror.isCopying)) break;
        if (mirror.isCurrent) report.current();
        await Promise.all([mirror.round(), mirror.isCopying ? undefined : sleep(MIN_ROUND_MS)]);
        this.failingSinceMs = undefined;
      }
      if (this.hasCopied) {
        await mirror.finish();
        await target.release();
      }
      return this.hasCopied;
    } finally {
      target.close();
    }
  }

  private async warnAtStart(source: ExportSource, target: ExportTarget): Promise<void> {
    await this.omissions.look(source.connection);
    const [own, other] = await Promise.all([timeOf(source.connection), timeOf(target.connection)]);
    const aheadMs = own === undefined || other === undefined ? 0 : other - own;
    if (Math.abs(aheadMs) <= MAX_CLOCK_DIFFERENCE_MS) return;
    const effect = aheadMs > 0 ? "ahead, so keys expire earlier" : "behind, so keys expire later";
    this.progress.say(
      `Warning: the clock of the target is ${duration(Math.abs(aheadMs) / 1000)} ${effect} there.`,
    );
  }

  /** Returns undefined if the target has no copy that can be continued. */
  private async resume(source: ExportSource, target: ExportTarget): Promise<ExportCheckpoint | undefined> {
    const { options, feedName } = this;
    const found = target.place;
    if (found === undefined || found.map !== options.target.databases.text) return undefined;
    if (feedName === undefined) {
      if (options.mode !== "follow" || !(await new ExportFeed(source.connection, found.feed).exists()))
        return undefined;
    } else if (found.feed !== feedName) return undefined;
    await target.checkUnused(this.progress);
    const place = { ...found, run: this.runName };
    await target.note(place);
    if (feedName === undefined) this.progress.say(`Going on from the feed ${found.feed}.`);
    [this.feedName, this.hasFeed] = [found.feed, options.mode === "follow"];
    return place;
  }

  /** The feed comes first, so that it has every change that the scan misses. */
  private async begin(source: ExportSource, target: ExportTarget): Promise<ExportCheckpoint> {
    const { options, feedName } = this;
    const shown = shownAddress(options.target.address);
    if (!(feedName === undefined && options.mayDelete) && !(await target.isEmpty())) {
      const sentence = `${shown} has data that this export cannot go on from. An export replaces all keys and functions: add --replace-all yes if that is right.`;
      throw new BasaltError("NOT_EMPTY", sentence);
    }
    const feed = new ExportFeed(source.connection, feedName ?? newFeedName());
    const follows = options.mode === "follow";
    if (follows && feedName === undefined) await feed.create(options.feedBytes);
    else if (follows && !(await feed.exists())) throw feedGone(feed.name);
    try {
      const place = {
        feed: feed.name,
        position: follows ? await feed.newestId() : "0-0",
        uncopied: DATABASES,
        cursor: FIRST_CURSOR,
        run: this.runName,
        map: options.target.databases.text,
      };
      await target.clear(place);
      if (feedName === undefined)
        this.progress.say(`Copying all keys to ${shown}${follows ? `, with the feed ${feed.name}` : ""}.`);
      else this.report.copyAgain("The target has lost its data.");
      [this.feedName, this.hasFeed] = [feed.name, follows];
      return place;
    } catch (error) {
      if (follows && feedName === undefined && !source.connection.isLost) await feed.remove();
      throw error;
    }
  }

  private async removeFeed(): Promise<void> {
    const { feedName } = this;
    if (this.hasFeed)
      await this.withSource(({ connection }) => new ExportFeed(connection, feedName!).remove());
    this.hasFeed = false;
  }

  /** The feed stays if another start can use it. */
  private async leaveAfter(error: unknown): Promise<void> {
    const code = error instanceof BasaltError ? error.code : "";
    if (code === "RESTORED" || code === "NOT_EMPTY") return this.removeFeed();
    if (!this.hasFeed || code === "FEED_GONE" || code === "TAKEN_OVER") return;
    this.progress.say(
      `The target may lack changes. Start the command again to go on, or run \`basalt feed delete ${this.feedName}\` to give up.`,
    );
  }
}
