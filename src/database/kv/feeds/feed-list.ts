// The definitions of all feeds. They are one row, of which every group has a copy, so a transaction over all groups changes them.
import { Glob, Layout, StoredFormat } from "../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../base/primitives/index";
import { MetaField, VERSION_BYTES, metaKey } from "../../../storage/engine/index";

export const FEED_LIST_ROW = `${metaKey(MetaField.feeds)}\x01`;
/** The deletion of the row prefix ‖ id of a feed ‖ text is a mark. No such row is ever stored. */
export const MARK_PREFIX = `${metaKey(MetaField.feeds)}\x02`;
/** The stream of a feed is this prefix and its name, in database 0. No feed reports a key that begins with it. */
export const STREAM_PREFIX = "basalt:feed:";

export const FEED_ID = Layout.bytes(VERSION_BYTES);
const DEFINITION = Layout.of({
  id: FEED_ID,
  /** Changes when the feed is restored from a backup, or recovered. Its stream then gets a gap. */
  restores: Layout.u32,
  name: Layout.text(Layout.varint),
  match: Layout.text(Layout.varint),
  /** 0: entries have no values. */
  valueBytes: Layout.u32,
  keepMs: Layout.u48,
  maxBytes: Layout.u48,
});
export type FeedDefinition = LaidOut<typeof DEFINITION>;

const LIST = new StoredFormat(
  Layout.of({ version: Layout.bytes(VERSION_BYTES), definitions: DEFINITION.list() }).format(1),
  "The list of feeds",
);

export class Feed {
  readonly id: ByteString;
  /** The key of its stream. */
  readonly stream: ByteString;
  /** Every key that matches begins with this. */
  readonly prefix: ByteString;
  private readonly glob: Glob;

  constructor(readonly definition: FeedDefinition) {
    const { id, name, match } = definition;
    this.id = id;
    this.stream = STREAM_PREFIX + name;
    this.prefix = /^[^*?[\\]*/.exec(match)![0];
    this.glob = new Glob(match);
  }

  matches(key: ByteString): boolean {
    return this.glob.matches(key);
  }

  /** False if the key in [start, end) certainly does not match. Creates no string. */
  mayMatch(source: Buffer, start: number, end: number): boolean {
    const { prefix } = this;
    if (end - start < prefix.length) return false;
    for (let at = 0; at < prefix.length; at++) if (source[start + at] !== prefix.charCodeAt(at)) return false;
    return true;
  }
}

export class FeedList {
  static readonly EMPTY = new FeedList("", []);
  readonly feeds: readonly Feed[];
  readonly isEmpty: boolean;
  /** The longest value that any feed wants. */
  readonly valueBytes: number;

  /** `version` changes with every definition. */
  constructor(
    readonly version: ByteString,
    readonly definitions: readonly FeedDefinition[],
  ) {
    this.feeds = definitions.map((definition) => new Feed(definition));
    this.isEmpty = definitions.length === 0;
    this.valueBytes = Math.max(0, ...definitions.map(({ valueBytes }) => valueBytes));
  }

  /** Throws BasaltError CORRUPT_ROW. */
  static decode(row: ByteString | null): FeedList {
    if (row === null) return FeedList.EMPTY;
    const { version, definitions } = LIST.decode(row);
    return new FeedList(version, definitions);
  }

  encode(): ByteString {
    return LIST.encode(this);
  }

  /** The list as a restore stores it. A backup has no outboxes, so each feed must begin with a gap. */
  restored(): FeedList {
    const definitions = this.definitions.map((each) => ({ ...each, restores: each.restores + 1 }));
    return new FeedList(this.version, definitions);
  }

  /** The list after a recovery, which may have taken outboxes and streams back to different times. All groups must get the same `mark`. */
  recovered(mark: number): FeedList {
    const definitions = this.definitions.map((each) => ({ ...each, restores: mark }));
    return new FeedList(this.version, definitions);
  }

  named(name: ByteString): Feed | undefined {
    return this.feeds.find(({ definition }) => definition.name === name);
  }

  withId(id: ByteString): Feed | undefined {
    return this.feeds.find((feed) => feed.id === id);
  }

  isStream(key: ByteString): boolean {
    return key.startsWith(STREAM_PREFIX) && this.feeds.some(({ stream }) => stream === key);
  }

  matches(key: ByteString): boolean {
    const { feeds } = this;
    for (let at = 0; at < feeds.length; at++)
      if (feeds[at]!.matches(key)) return !key.startsWith(STREAM_PREFIX);
    return false;
  }

  mayMatch(source: Buffer, start: number, end: number): boolean {
    const { feeds } = this;
    for (let at = 0; at < feeds.length; at++) if (feeds[at]!.mayMatch(source, start, end)) return true;
    return false;
  }
}
