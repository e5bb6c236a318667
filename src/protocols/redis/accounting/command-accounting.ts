// Records every command when its reply is written: calls, failures, time, the slow log and latency spikes.
//
// A command's time runs from its turn on its connection to its written reply. Waiting behind other commands of a
// pipeline does not count.
//
// Reading the clock costs a tenth of a GET, so short commands of a pipeline are timed together and share the time
// equally. Example: 16 GETs that take 32 µs together are recorded as 2 µs each. If the slow log or the latency monitor
// needs finer figures, every command is timed alone.
import { shortened } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { Arguments, ReplyWriter } from "../../../formats/resp/index";
import type { Command } from "../table/command";
import type { CommandRuns } from "./command-runs";
import { ErrorCounts } from "./error-counts";
import type { HotKeys } from "./hot-keys";
import { LatencyMonitor } from "./latency-monitor";
import type { LatencyEvent } from "./latency-monitor";
import { SlowLog, loggedWords } from "./slow-log";

/** A client as accounting sees it. Connections implement this. */
export interface AccountedClient {
  readonly args: Arguments;
  readonly reply: ReplyWriter;
  readonly name: string;
  readonly isCountedElsewhere?: boolean;
  readonly peer: { readonly remoteAddress: string };
  /** When the current command began, or the first of the commands that are timed together. */
  commandStartedMs: number;
  /** Commands that were answered but not timed yet. */
  readonly timedTogether: CommandRuns;
}

/** Enough to record a command whose time is known. */
type NamedClient = Pick<AccountedClient, "name" | "reply" | "peer">;

/** A command that a script has called. */
export interface InnerCall {
  readonly command: Command;
  readonly elapsedUs: number;
  /** The number of calls that this time stands for. 0 if the call was not timed. */
  readonly weight: number;
  readonly hasFailed: boolean;
}

/** With a slow log threshold below this, every command is timed alone. */
const TOGETHER_FROM_US = 1000;

const MINUS = 0x2d;

/** Once scripts have called a short command often, only a sample of these calls is timed. */
const SAMPLED_FROM_CALLS = 1024;
/** A prime, so that the sample has all calls of a script that makes several. */
const SAMPLED_EVERY = 17;

/** The `weight` of a call that a script is about to make. */
export function weightOfCall(command: Command): number {
  const calls = ++command.scriptCallsTotal - SAMPLED_FROM_CALLS;
  if (calls <= 0 || !command.isShort) return 1;
  return calls % SAMPLED_EVERY === 0 ? SAMPLED_EVERY : 0;
}

export class CommandAccounting {
  readonly errors = new ErrorCounts();
  readonly slowLog: SlowLog;
  readonly latency = new LatencyMonitor();
  /** Set for a moment while somebody looks for hot keys. It hears of each command that has run on this node. */
  watcher: { ran(command: Command, args: Arguments, database: number): void } | undefined = undefined;
  /** The last session of HOTKEYS. */
  hotKeys: HotKeys | undefined = undefined;
  /** Whether that session may still be active. Every command is then timed alone. */
  tracksKeys = false;

  constructor(
    private readonly settings: LiveSettings,
    private readonly clock: Clock,
    private readonly statistics: { commandsTotal: number },
  ) {
    this.slowLog = new SlowLog(settings.slowlogMaxEntries);
  }

  /**
   * Records an answered command. Its reply begins at `replyAt` in the writer; a negative value means that a part of it
   * was sent already. `goesOn` says that the next command of the pipeline may follow immediately.
   */
  answered(client: AccountedClient, command: Command, replyAt: number, goesOn: boolean): void {
    const { timedTogether } = client;
    if (client.isCountedElsewhere === true) {
      const startedMs = client.commandStartedMs;
      client.commandStartedMs = this.clock.monotonicMs();
      const ownUs = (client.commandStartedMs - startedMs) * 1000;
      if (this.tracksKeys)
        this.noteKeys(command, client.args, ownUs, client.reply.length - Math.max(0, replyAt));
      return this.noteIfSlow(client, command, client.args, ownUs);
    }
    if (goesOn && command.isShort && !this.timesEach) {
      this.noteReply(client.reply, command, replyAt);
      timedTogether.add(command);
      return;
    }
    const nowMs = this.clock.monotonicMs();
    const elapsedUs = ((nowMs - client.commandStartedMs) * 1000) / (timedTogether.total + 1);
    client.commandStartedMs = nowMs;
    if (timedTogether.total > 0) this.timed(timedTogether, elapsedUs);
    this.note(client, command, client.args, replyAt, elapsedUs);
    if (this.tracksKeys)
      this.noteKeys(command, client.args, elapsedUs, client.reply.length - Math.max(0, replyAt));
  }

  /** Call this only while `tracksKeys` is set. */
  noteKeys(command: Command, args: Arguments, elapsedUs: number, replyBytes: number, isInner = false): void {
    const { hotKeys } = this;
    if (hotKeys?.isActive !== true) this.tracksKeys = false;
    else if (!command.isUnlisted && args.count > 0)
      hotKeys.ran(command, args, elapsedUs, replyBytes, isInner);
  }

  /** Times the commands collected so far, so that the next command is timed alone. */
  settle(client: AccountedClient): void {
    const { timedTogether } = client;
    if (timedTogether.total === 0) return;
    const nowMs = this.clock.monotonicMs();
    const elapsedMs = nowMs - client.commandStartedMs;
    client.commandStartedMs = nowMs;
    this.timed(timedTogether, (elapsedMs * 1000) / timedTogether.total);
  }

  /** Records a command whose time is known. EXEC calls this for each queued command, with that command's `args`. */
  note(client: NamedClient, command: Command, args: Arguments, replyAt: number, elapsedUs: number): void {
    this.noteReply(client.reply, command, replyAt);
    this.noteTime(command, elapsedUs);
    this.noteIfSlow(client, command, args, elapsedUs);
  }

  private noteIfSlow(client: NamedClient, command: Command, args: Arguments, elapsedUs: number): void {
    const { settings } = this;
    if (command.isUnlisted) return;
    if (settings.slowlogSlowerThanUs >= 0 && elapsedUs >= settings.slowlogSlowerThanUs) {
      this.noteSlow(client, command, args, elapsedUs);
    }
    if (settings.latencyThresholdMs > 0) {
      this.noteLatency(command.isFast ? "fast-command" : "command", elapsedUs / 1000);
    }
  }

  /** Records the commands that a script has called. */
  noteCalls(calls: readonly InnerCall[]): void {
    for (const { command, elapsedUs, weight, hasFailed } of calls) {
      command.callsTotal++;
      if (hasFailed) command.failedTotal++;
      if (weight > 0) this.noteTime(command, elapsedUs, weight);
    }
  }

  /** Records a command that the leader has run. The leader's slow log has it if it was slow. */
  forwarded(reply: ReplyWriter, command: Command, replyAt: number, elapsedUs: number): void {
    this.noteReply(reply, command, replyAt);
    this.noteTime(command, elapsedUs);
  }

  private get timesEach(): boolean {
    const { slowlogSlowerThanUs, latencyThresholdMs } = this.settings;
    return (
      this.tracksKeys ||
      latencyThresholdMs > 0 ||
      (slowlogSlowerThanUs >= 0 && slowlogSlowerThanUs < TOGETHER_FROM_US)
    );
  }

  private timed(runs: CommandRuns, elapsedUs: number): void {
    for (let i = 0; i < runs.length; i++) this.noteTime(runs.commandAt(i), elapsedUs, runs.timesAt(i));
    runs.clear();
  }

  private noteReply(reply: ReplyWriter, command: Command, replyAt: number): void {
    this.statistics.commandsTotal++;
    command.callsTotal++;
    if (replyAt < 0 || reply.byteAt(replyAt) !== MINUS) return;
    this.errors.count(reply.written, replyAt + 1);
    command.failedTotal++;
  }

  private noteTime(command: Command, elapsedUs: number, times = 1): void {
    command.executionUsTotal += elapsedUs * times;
    if (this.settings.latencyTracking) command.executionUs.record(elapsedUs, times);
  }

  /** Counts an error that replaced a reply because the outcome of its command was lost. */
  lost(error: string): void {
    this.errors.add(error.slice(0, error.indexOf(" ")));
  }

  /** Records an event if it took long enough to count as a spike. */
  noteLatency(event: LatencyEvent, ms: number): void {
    const { latencyThresholdMs } = this.settings;
    if (latencyThresholdMs === 0 || ms < latencyThresholdMs) return;
    this.latency.add(event, Math.floor(this.clock.wallMs() / 1000), Math.floor(ms));
  }

  private noteSlow(client: NamedClient, command: Command, args: Arguments, elapsedUs: number): void {
    if (command.spec.flags.includes("skip_slowlog") || isConsoleScan(command, args)) return;
    this.slowLog.add({
      atSeconds: Math.floor(this.clock.wallMs() / 1000),
      durationUs: Math.round(elapsedUs),
      words: loggedWords(args),
      client: client.peer.remoteAddress,
      clientName: shortened(client.name),
    });
  }
}

/** The console marks its scans by a first MATCH, which the next one replaces. Unlike a mark on its client, that reaches any leader. */
function isConsoleScan({ name }: Command, args: Arguments): boolean {
  const at = name === "scan" ? 3 : 4;
  return name.endsWith("scan") && args.count > at && args.is(at, "basalt-console");
}
