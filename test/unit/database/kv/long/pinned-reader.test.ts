// Tests the reader over a pinned view: each request gets its own answer, so a step that is repeated after a load ends.
import { OwnedView } from "../../../../../src/database/kv/long/owned-view";
import { notReady } from "../../../../../src/database/kv/index";
import type { NotReady, ScanLimits } from "../../../../../src/database/kv/index";
import { PinnedReader } from "../../../../../src/database/kv/long/pinned-reader";
import { put } from "../evaluated-rows";
import { KvNode } from "../kv-node";

const ALL: ScanLimits = { maxRows: 10, maxBytes: 1000 };

/** Repeats `step` over three rows until they are loaded. */
function answerOf<T>(step: (reader: PinnedReader) => T | NotReady): T {
  const node = new KvNode();
  for (const name of ["a", "b", "c"]) put(node, `\x20${name}`, name.repeat(3));
  node.settle();
  const reader = new PinnedReader(new OwnedView(node.evaluator.views.pinApplied(undefined)), () => undefined);
  for (let loads = 0; loads < 10; loads++) {
    const answer = step(reader);
    if (answer !== notReady) return answer;
    reader.load(() => undefined);
    node.loadAll();
  }
  throw new Error("the step never ends");
}

test.each<[string, string, ScanLimits, string[]]>([
  ["end", "\x20b", ALL, ["aaa"]],
  ["number of rows", "\x21", { ...ALL, maxRows: 2 }, ["aaa", "bbb"]],
  ["number of bytes", "\x21", { ...ALL, maxBytes: 1 }, ["aaa"]],
  ["length of values", "\x21", { ...ALL, valuePrefixBytes: 1 }, ["a", "b", "c"]],
  ["direction", "\x21", { ...ALL, reverse: true }, ["ccc", "bbb", "aaa"]],
])("one step reads two pages that differ only in their %s", (_, upper, limits, wanted) => {
  const pages = answerOf((reader) => {
    const first = reader.scan("\x20", upper, limits);
    if (first === notReady) return notReady;
    const second = reader.scan("\x20", "\x21", ALL);
    return second === notReady ? notReady : [first.values, second.values];
  });
  expect(pages).toEqual([wanted, ["aaa", "bbb", "ccc"]]);
});

test("the next page of a reversed scan ends before the last row", () => {
  const page = answerOf((reader) => reader.scan("\x20", "\x21", { ...ALL, maxRows: 2, reverse: true }));
  expect(page.next).toBe("\x20b");
});
