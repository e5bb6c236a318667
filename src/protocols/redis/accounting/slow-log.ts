// The newest slow commands, kept in memory for SLOWLOG. Arguments are shortened as in Redis, and passwords are
// replaced.
//
// A command's time runs from its turn on its connection to its reply. It includes reading from disk, but not the wait
// for the commit.
import type { ByteString } from "../../../base/primitives/index";
import type { Arguments } from "../../../formats/resp/index";

export interface SlowCommand {
  readonly id: number;
  readonly atSeconds: number;
  readonly durationUs: number;
  readonly words: readonly ByteString[];
  readonly client: string;
  readonly clientName: ByteString;
}

const MAX_WORDS = 32;
const MAX_WORD_BYTES = 128;
export const REDACTED = "(redacted)";

/** Parameters of CONFIG SET whose values must not be logged. */
const SECRETS: ReadonlySet<string> = new Set([
  "requirepass",
  "masterauth",
  "masteruser",
  "tls-key-file-pass",
]);

export class SlowLog {
  /** Oldest first. */
  private entries: SlowCommand[] = [];
  private nextId = 0;

  constructor(private maxEntries: number) {}

  /** Entries added since the start, including those dropped meanwhile. */
  get addedTotal(): number {
    return this.nextId;
  }

  get length(): number {
    return this.entries.length;
  }

  add(entry: Omit<SlowCommand, "id">): void {
    const id = this.nextId++;
    if (this.maxEntries === 0) return;
    this.entries.push({ id, ...entry });
    // Trims only at twice the limit. Otherwise a full log would move all its entries for every new one.
    if (this.entries.length >= this.maxEntries * 2) this.trim();
  }

  /** The newest entries, newest first. */
  newest(count: number): SlowCommand[] {
    this.trim();
    return this.entries.slice(Math.max(0, this.entries.length - count)).reverse();
  }

  setMaxEntries(maxEntries: number): void {
    this.maxEntries = maxEntries;
    this.trim();
  }

  clear(): void {
    this.entries = [];
  }

  private trim(): void {
    const surplus = this.entries.length - this.maxEntries;
    if (surplus > 0) this.entries.splice(0, surplus);
  }
}

/** A command's arguments in the form in which the log keeps them. */
export function loggedWords(args: Arguments): ByteString[] {
  const shown = Math.min(args.count, MAX_WORDS);
  const secret = secretsOf(args);
  const words: ByteString[] = [];
  for (let i = 0; i < shown; i++) {
    if (i === shown - 1 && args.count > shown) {
      words.push(`... (${args.count - shown + 1} more arguments)`);
    } else {
      words.push(secret(i) ? REDACTED : cut(args, i));
    }
  }
  return words;
}

/** Only the part that is kept becomes a string. */
function cut(args: Arguments, at: number): ByteString {
  const length = args.length(at);
  if (length <= MAX_WORD_BYTES) return args.string(at);
  const start = args.start(at);
  const kept = args.buffer.toString("latin1", start, start + MAX_WORD_BYTES);
  return `${kept}... (${length - MAX_WORD_BYTES} more bytes)`;
}

/** Returns a function that says which arguments of the command are secret. */
function secretsOf(args: Arguments): (at: number) => boolean {
  if (args.isWord(0, "AUTH")) return (at) => at > 0;
  if (args.isWord(0, "HELLO")) {
    for (let i = 1; i < args.count; i++) {
      if (args.isWord(i, "AUTH")) return (at) => at === i + 1 || at === i + 2;
    }
  }
  if (args.isWord(0, "CONFIG") && args.count > 1 && args.isWord(1, "SET")) {
    return (at) => at >= 3 && at % 2 === 1 && SECRETS.has(args.string(at - 1).toLowerCase());
  }
  if (args.isWord(0, "ACL") && args.count > 1 && args.isWord(1, "SETUSER")) return (at) => at > 1;
  return () => false;
}
