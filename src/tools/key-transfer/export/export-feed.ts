// The feed of an export, as docs/feed.md describes it. It is read without a consumer group, because the target keeps the position.
import { randomBytes } from "node:crypto";
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import { fieldOf } from "../redis-connection";
import type { RedisConnection, Words } from "../redis-connection";

export const STREAM_PREFIX = "basalt:feed:";
const NAME = /^export-[0-9a-f]{12}$/;
export const ENTRIES_A_READ = 2000;

export type FeedEvent =
  | { readonly kind: "key"; readonly database: number; readonly name: ByteString }
  /** Any key of these databases may have changed. Undefined stands for all. */
  | { readonly kind: "databases"; readonly databases: readonly number[] | undefined }
  | { readonly kind: "mark"; readonly text: string }
  /** Changes are missing before this entry. */
  | { readonly kind: "gap"; readonly sentence: string }
  /** Basalt has gone back to an earlier state. */
  | { readonly kind: "restored" };

export interface FeedEntry {
  readonly id: string;
  readonly event: FeedEvent;
}

export function newFeedName(): string {
  return `export-${randomBytes(6).toString("hex")}`;
}

export function isFeedOfExport(name: string): boolean {
  return NAME.test(name);
}

/** When the entry was added, by the clock of Basalt. */
export function timeOfEntry(id: string): number {
  return Number(id.split("-")[0]);
}

export class ExportFeed {
  private readonly stream: string;

  /** Database 0 must stay selected. */
  constructor(
    private readonly connection: RedisConnection,
    readonly name: string,
  ) {
    this.stream = STREAM_PREFIX + name;
  }

  /** It can be repeated. */
  async create(maxBytes: number | undefined): Promise<void> {
    const limit = maxBytes === undefined ? [] : ["MAXSIZE", maxBytes];
    await this.attempt(["FEED", "CREATE", this.name, "MATCH", "*", ...limit], /exists already/);
  }

  /** It can be repeated. */
  async remove(): Promise<void> {
    await this.attempt(["FEED", "DELETE", this.name], /no such feed/);
  }

  /** Returns the text of a new entry that follows all acknowledged changes, or undefined if the feed does not exist. */
  async mark(): Promise<string | undefined> {
    const text = randomBytes(8).toString("hex");
    return (await this.attempt(["FEED", "MARK", this.name, text], /no such feed/)) ? text : undefined;
  }

  /** A feed creates its stream again if a client has deleted it. So only a mark proves that the feed is gone. */
  async exists(): Promise<boolean> {
    return (await this.connection.demand("EXISTS", this.stream)) === 1 || (await this.mark()) !== undefined;
  }

  async newestId(): Promise<string> {
    return fieldOf(
      await this.connection.demand("XINFO", "STREAM", this.stream),
      "last-generated-id",
    ) as string;
  }

  /** The command that removes the entries before the id. */
  trimming(id: string): Words {
    return ["XTRIM", this.stream, "MINID", id];
  }

  /** The entries after the id. Waits up to `waitMs` for the first one. */
  async read(after: string, waitMs: number): Promise<FeedEntry[]> {
    const wait = waitMs === 0 ? [] : ["BLOCK", waitMs];
    const words = ["XREAD", "COUNT", ENTRIES_A_READ, ...wait, "STREAMS", this.stream, after];
    const streams = (await this.connection.demand(...words)) as [string, [string, string[]][]][] | null;
    return entriesIn(streams?.[0]?.[1] ?? [], after);
  }

  /** Returns false after the expected error, and throws any other. */
  private async attempt(words: Words, expected: RegExp): Promise<boolean> {
    const reply = await this.connection.call(...words);
    if (!(reply instanceof ReplyError)) return true;
    if (expected.test(reply.message)) return false;
    throw this.connection.refusalOf(words, reply);
  }
}

/** Decodes the entries of a stream that follow the id `after`. Their numbers show whether any are missing. */
export function entriesIn(
  entries: readonly (readonly [string, readonly string[]])[],
  after: string,
): FeedEntry[] {
  let number = numberOf(after);
  return entries.map(([id, fields]) => {
    const [expected, event] = [number + 1, eventOf(fields)];
    number = numberOf(id);
    if (number === expected || event.kind === "gap" || event.kind === "restored") return { id, event };
    if (number < expected) return { id, event: { kind: "restored" } };
    const sentence = "The feed has trimmed changes before they were read. A larger --feed-size keeps more.";
    return { id, event: { kind: "gap", sentence } };
  });
}

function numberOf(id: string): number {
  return Number(id.slice(id.indexOf("-") + 1));
}

function eventOf(fields: readonly string[]): FeedEvent {
  const field = (name: string): string | undefined => {
    for (let at = 0; at < fields.length; at += 2) if (fields[at] === name) return fields[at + 1];
    return undefined;
  };
  const [name, database] = [field("key"), Number(field("db"))];
  if (name !== undefined) return { kind: "key", database, name };
  const event = field("event");
  switch (event) {
    case "flushall":
      return { kind: "databases", databases: undefined };
    case "flushdb":
      return { kind: "databases", databases: [database] };
    case "swapdb":
      return { kind: "databases", databases: [database, Number(field("other"))] };
    case "mark":
      return { kind: "mark", text: field("text") ?? "" };
    case "gap":
      if (field("reason") === "restored") return { kind: "restored" };
      return { kind: "gap", sentence: `The feed lacks changes (${field("reason")}).` };
    default:
      throw new BasaltError(
        "UNKNOWN_EVENT",
        `The feed has the unknown event ${event}. Use the \`basalt\` of the cluster's version.`,
      );
  }
}
