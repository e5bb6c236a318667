// Keeps the last commands and their replies for the report of a failure. Long words are shortened at once, so that
// the journal keeps no large value in memory.
import { PushReply, ReplyError } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import type { BusyClock } from "./busy-clock";
import type { Word } from "./commands/payloads";

const KEPT = 60;
const LONGEST_WORD = 40;
const WORDS_SHOWN = 12;
const TEXT_SHOWN = 80;

export interface JournalEntry {
  readonly connection: string;
  readonly text: string;
  readonly sentMs: number;
  /** When the server had answered everything before it on its connection. Undefined until then. */
  due: Moment | undefined;
}

interface Moment {
  readonly wallMs: number;
  /** By the clock that leaves out times without a processor. */
  readonly countedMs: number;
}

export class Journal {
  private readonly startedMs = performance.now();
  private readonly unanswered = new Set<JournalEntry>();
  private readonly answered: string[] = [];
  private slowest: { readonly waitedMs: number; readonly text: string } | undefined;
  count = 0;

  constructor(private readonly busyClock: Pick<BusyClock, "nowMs">) {}

  sent(connection: string, commands: readonly (readonly Word[])[]): JournalEntry {
    const text = commands.map(shortened).join("; ");
    const entry = { connection, text, sentMs: performance.now(), due: undefined };
    this.unanswered.add(entry);
    this.count += commands.length;
    return entry;
  }

  /** The server has answered all earlier requests of this connection. From now on this one must not take long. */
  due(entry: JournalEntry): void {
    entry.due = { wallMs: performance.now(), countedMs: this.busyClock.nowMs };
  }

  ended(entry: JournalEntry, outcome: string): void {
    this.unanswered.delete(entry);
    const waitedMs = waitedBy(entry);
    if (waitedMs > (this.slowest?.waitedMs ?? 0)) this.slowest = { waitedMs, text: entry.text };
    this.answered.push(`${this.line(entry)} -> ${outcome}, after ${seconds(waitedMs)}`);
    if (this.answered.length > 2 * KEPT) this.answered.splice(0, KEPT);
  }

  /**
   * The request that has waited longest for its reply, if that is longer than the limit. Only time in which server and
   * hammer could work counts.
   *
   * Requests behind others of their connection do not count. Example: a pipeline of 200 commands may take a minute on a
   * busy machine, although the server answers one after the other.
   */
  overdue(limitMs: number): JournalEntry | undefined {
    let longestMs = limitMs;
    let overdue: JournalEntry | undefined;
    for (const entry of this.unanswered) {
      const waitedMs = entry.due === undefined ? 0 : this.busyClock.nowMs - entry.due.countedMs;
      if (waitedMs <= longestMs) continue;
      longestMs = waitedMs;
      overdue = entry;
    }
    return overdue;
  }

  /** The request that waited longest for its reply since the last call. */
  takeSlowest(): string {
    const { slowest } = this;
    this.slowest = undefined;
    return slowest === undefined
      ? "none"
      : `${seconds(slowest.waitedMs)} (${slowest.text.slice(0, TEXT_SHOWN)})`;
  }

  line({ connection, text, sentMs }: JournalEntry): string {
    return `${seconds(sentMs - this.startedMs)}, ${connection}: ${text}`;
  }

  /** The last answered commands, then those under way. */
  report(): string {
    return [
      "Last answered:",
      ...this.answered.slice(-KEPT).map((line) => `  ${line}`),
      `Not answered (${this.unanswered.size} requests, the oldest first):`,
      ...[...this.unanswered].slice(0, KEPT).map((entry) => `  ${this.line(entry)}${dueText(entry)}`),
    ].join("\n");
  }
}

function waitedBy({ due }: JournalEntry): number {
  return due === undefined ? 0 : performance.now() - due.wallMs;
}

function dueText(entry: JournalEntry): string {
  return entry.due === undefined ? "" : ` (its turn came ${seconds(waitedBy(entry))} ago)`;
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(3)} s`;
}

export function shortened(words: readonly Word[]): string {
  const shown = words.slice(0, WORDS_SHOWN).map((word) => {
    if (word.length > LONGEST_WORD) return `<${word.length} bytes>`;
    const text = String(word);
    return /^[\x21-\x7e]+$/.test(text) ? text : JSON.stringify(text);
  });
  if (words.length > WORDS_SHOWN) shown.push(`… (${words.length} words)`);
  return shown.join(" ");
}

export function outcomeOf(reply: Reply | undefined): string {
  if (reply === undefined) return "no reply";
  if (reply instanceof ReplyError) return reply.message.slice(0, 100);
  if (reply instanceof PushReply) return `push of ${reply.items.length}`;
  if (Array.isArray(reply)) return `list of ${reply.length}`;
  if (reply instanceof Map || reply instanceof Set) return `${reply.size} items`;
  if (Buffer.isBuffer(reply)) return shortened([reply]);
  return String(reply);
}
