// One page of a scan, from one group. It walks the heads, and looks for an older version only where a head is too new. So the
// number of versions of a key does not matter to a scan.
import { Layout } from "../../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../../base/primitives/index";
import type { Operation, Rows } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Lifetimes } from "../limits";
import { firstKeyOf, firstPart, ownedPart, restAfter } from "../ranges";
import type { KeyRange, OrderedRoutes } from "../ranges";
import {
  DELETED,
  ROW_PREFIX_BYTES,
  decodeTimed,
  headKey,
  headsBetween,
  keyOfHead,
  valueBytesOf,
} from "../row-formats";
import type { Content } from "../row-formats";
import { ZERO_TIME } from "../timestamps";
import { codecOf, flag, integer, nullable, oneOf, text } from "./payloads";
import { READ_STATUSES, admitRead, contentAt, valueOf } from "./versions";

export const MAX_PAGE_HEADS = 512;
/** A page ends with the entry that reaches this size. */
const PAGE_BYTES = 1024 * 1024;

/** The range is not empty. */
const PAGE_INPUT = Layout.of({ start: text, end: text, at: text, isClients: flag }).and({
  reverse: flag,
  keysOnly: flag,
  /** The most entries to return. */
  limit: integer,
  /** The most heads to examine. Some may belong to keys that are absent at that time. */
  heads: integer,
});
const PAGE_OUTPUT = Layout.of({
  status: oneOf(...READ_STATUSES),
  entries: Layout.of({ key: text, value: text }).list(integer),
  /** The part of the range that was not examined. */
  rest: nullable(Layout.of({ start: text, end: text })),
});
type PageInput = LaidOut<typeof PAGE_INPUT>;
export type PageOutput = LaidOut<typeof PAGE_OUTPUT>;
export type Entry = PageOutput["entries"][number];

export function scanPageOperation(
  routes: () => OrderedRoutes,
  lifetimes: Lifetimes,
): Operation<PageInput, PageOutput> {
  const routedPart = (input: PageInput): KeyRange => firstPart(routes(), input, input.reverse);
  return {
    name: "ordered.scanPage",
    kind: "read",
    codec: codecOf(PAGE_INPUT, PAGE_OUTPUT),
    targets: (input) => [{ row: headKey(firstKeyOf(routedPart(input), input.reverse)) }],
    *run(rows, input) {
      const part = rows.ownedKeys === undefined ? routedPart(input) : ownedPart(rows.ownedKeys, input);
      // The border of a move lies beyond `firstKeyOf`. The catalog will show it in a moment.
      if (part === undefined)
        return { status: "read", entries: [], rest: { start: input.start, end: input.end } };
      const status = yield* admitRead(rows, part.start, input, lifetimes);
      if (status !== "read") return { status, entries: [], rest: null };
      const { lower, upper } = headsBetween(part.start, part.end);
      // Under load, some key of the range is always locked. Only a scan at a time can pass the later transactions.
      if (input.at === ZERO_TIME && rows.isLocked(lower, upper)) {
        return { status, entries: [], rest: { start: input.start, end: input.end } };
      }
      const { found, examined } = yield* findContents(rows, part, input);
      const entries = input.keysOnly
        ? found.map(({ key }) => ({ key, value: "" }))
        : yield* withValues(rows, found);
      return { status, entries, rest: restAfter(input, examined, input.reverse) ?? null };
    },
  };
}

interface Found {
  readonly key: ByteString;
  readonly content: Content;
}

function deletionTimeOf(head: ByteString): ByteString | undefined {
  const { time, content } = decodeTimed(head);
  return content === DELETED ? time : undefined;
}

function* findContents(
  rows: Rows,
  part: KeyRange,
  { at, reverse, keysOnly, limit, heads }: PageInput,
): Steps<{ readonly found: readonly Found[]; readonly examined: KeyRange }> {
  const { lower, upper } = headsBetween(part.start, part.end);
  const limits = {
    maxRows: heads,
    maxBytes: PAGE_BYTES,
    reverse,
    ...(keysOnly && { valuePrefixBytes: ROW_PREFIX_BYTES }),
  };
  const markers = { timeOf: deletionTimeOf, upTo: at === ZERO_TIME ? undefined : at };
  const page = yield* loaded(() => rows.scan(lower, upper, limits, markers));
  const keys = page.keys.map(keyOfHead);
  const contents = yield* loaded(() =>
    allReady(keys.map((key, index) => contentAt(rows, key, decodeTimed(page.values[index]!), at))),
  );
  const upTo = (bound: ByteString): KeyRange =>
    reverse ? { start: bound, end: part.end } : { start: part.start, end: bound };
  const found: Found[] = [];
  let bytes = 0;
  for (const [index, content] of contents.entries()) {
    if (content === DELETED) continue;
    const key = keys[index]!;
    if (found.length === limit || bytes >= PAGE_BYTES)
      return { found, examined: upTo(reverse ? key + "\0" : key) };
    found.push({ key, content });
    bytes += key.length + (keysOnly ? 0 : valueBytesOf(content));
  }
  return { found, examined: page.next === undefined ? part : upTo(keyOfHead(page.next)) };
}

function* withValues(rows: Rows, found: readonly Found[]): Steps<readonly Entry[]> {
  const values = yield* loaded(() => allReady(found.map(({ key, content }) => valueOf(rows, key, content))));
  return found.map(({ key }, index) => ({ key, value: values[index]! }));
}
