// The limit and the savepoints of an evaluation's changes. test/sim/feeds/ has the entries of whole commands.
import { CapturedChanges } from "../../../../../src/database/kv/feeds/captured-changes";
import { NOTES } from "../../../../../src/database/kv/feeds/changes";
import { FeedList } from "../../../../../src/database/kv/feeds/feed-list";

const MAX_CAPTURED_BYTES = 1024 * 1024;
const VERSION = "version1";
const definition = {
  id: "feed-id1",
  restores: 0,
  name: "f",
  match: "*",
  valueBytes: 0,
  keepMs: 1,
  maxBytes: 1,
};

function capture(): CapturedChanges {
  const scope = {
    list: new FeedList(VERSION, [definition]),
    texts: undefined,
    maxCapturedBytes: MAX_CAPTURED_BYTES,
    logical: (physical: number) => physical,
    elementOf: () => "",
  };
  return new CapturedChanges(scope, () => null);
}

function shown({ changes }: CapturedChanges): string[] {
  return changes.map((change) =>
    change.kind === "key" ? `${change.event} ${change.key.slice(0, 2)}` : change.kind,
  );
}

test("a command has one change for each key, and the deletion of an expired key is another", () => {
  const captured = capture();
  captured.beginCommand("del");
  captured.because("expired");
  captured.header(0, "a", null);
  captured.because(undefined);
  for (const key of ["a", "b", "c", "a", "b"]) captured.header(0, key, null);
  expect(shown(captured)).toEqual(["expired a", "del a", "del b", "del c"]);
});

test("changes beyond the limit become one gap, but a flush stays, and a rollback gives the room back", () => {
  const captured = capture();
  const mark = captured.mark();
  const key = "k".repeat(MAX_CAPTURED_BYTES / 2);
  for (const event of ["one", "two", "three", "four"]) {
    captured.beginCommand(event);
    captured.header(0, key, null);
  }
  captured.flushed([0], 0);
  expect(shown(captured)).toEqual(["one kk", "two kk", "gap", "barrier"]);
  captured.rollback(mark);
  captured.header(0, "a", null);
  expect(shown(captured)).toEqual(["four a"]);
});

test("notes replace the derived changes only if they were made for the same feeds", () => {
  const captured = capture();
  captured.header(0, "a", null);
  captured.noted(NOTES.encode({ version: "version0", changes: [] }));
  expect(shown(captured)).toEqual(["change a"]);
  captured.noted(NOTES.encode({ version: VERSION, changes: [{ kind: "gap" }] }));
  expect(shown(captured)).toEqual(["gap"]);
});
