// The memory of a node's cursors.
import { SeededRandom } from "../../../../src/base/primitives/index";
import type { Scheduler } from "../../../../src/base/primitives/index";
import type { Steps } from "../../../../src/database/kv/index";
import { Cursors } from "../../../../src/database/search/cluster/cursors";
import type { FurtherRows } from "../../../../src/database/search/cluster/cursors";

const OPTIONS = { owner: [], idleMs: 1000, count: 1 };
const TOO_MANY = /too many cursors/;

/** Each has ten bytes. */
const rows = (count: number): Buffer => Buffer.from("123456789\n".repeat(count));

function newCursors(maxBytes: number): Cursors {
  const scheduler = { after: () => () => undefined } as unknown as Scheduler;
  return new Cursors({ nodeId: 1, scheduler, random: new SeededRandom(1) }, maxBytes);
}

function pagesOf(count: number, bytes = 0): FurtherRows {
  return {
    isOver: false,
    bytes,
    *next(): Steps<Uint8Array> {
      return rows(count);
    },
  };
}

function read(cursors: Cursors, id: number, count: number): number | undefined {
  const step = cursors.read(id, [], count).next();
  return step.done === true ? step.value!.lines.length / 10 : undefined;
}

test("the rows and the query of a cursor count, and rows that were read are freed", () => {
  const cursors = newCursors(1000);
  const id = cursors.add(rows(60), pagesOf(0, 300), OPTIONS);
  expect(() => cursors.add(rows(1), pagesOf(0, 300), OPTIONS)).toThrow(TOO_MANY);
  expect([read(cursors, id, 50), cursors.bytes, read(cursors, id, 0), cursors.bytes]).toEqual([
    50, 400, 0, 0,
  ]);
});

test("beyond the limit, no cursor reads a further page until there is room", () => {
  const cursors = newCursors(1000);
  const [large, waiting] = [200, 5].map((count) => cursors.add(rows(2), pagesOf(count), OPTIONS));
  expect([read(cursors, large!, 3), read(cursors, waiting!, 3)]).toEqual([3, 2]);
  expect(() => read(cursors, waiting!, 3)).toThrow(TOO_MANY);
  expect([read(cursors, large!, 150), read(cursors, waiting!, 3)]).toEqual([150, 3]);
});
