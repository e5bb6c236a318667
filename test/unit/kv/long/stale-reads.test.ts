// Tests reads that need no leadership: they show what the node has applied, and nothing else.
import { headerKey, ValueEncoding, ValueType } from "../../../../src/storage/index";
import type { ValueHeader } from "../../../../src/storage/index";
import { loaded } from "../../../../src/kv/index";
import type { Evaluator, Steps } from "../../../../src/kv/index";
import { KvNode } from "../kv-node";

const CLIENT = {
  hasLeft: false,
  sendPart: (next: () => void) => next(),
  announce: () => undefined,
};

function header(rest: string, expiryMs = 0): ValueHeader {
  const [type, encoding] = [ValueType.string, ValueEncoding.inline];
  return { type, encoding, expiryMs, versionMs: 0, versionCounter: 0, length: rest.length, rest };
}

function write(evaluator: Evaluator, key: string, value: ValueHeader): void {
  evaluator.beginLatest().putHeader(0, key, value);
  expect(evaluator.finish()).toBeGreaterThan(0);
}

/** The value of a key as a stale read shows it, and the sequence that its reply waits for. */
function readStale(node: KvNode, key: string): [value: string | null | undefined, sequence: number] {
  const answer: { value?: string | null; sequence?: number } = {};
  node.evaluator.longReads.run(
    CLIENT,
    function* (reader): Steps {
      const found = yield* loaded(() => reader.header(reader.database(0), key));
      answer.value = found === null ? null : found.rest;
    },
    (sequence) => {
      answer.sequence = sequence;
    },
    true,
  );
  node.loadAll();
  expect(answer.sequence).toBeDefined();
  return [answer.value, answer.sequence!];
}

test("a stale read shows applied state, with and without leadership", () => {
  const node = new KvNode();
  write(node.evaluator, "key", header("old"));
  node.settle();
  write(node.evaluator, "key", header("new"));
  expect(readStale(node, "key")).toEqual(["old", 0]);
  node.evaluator.leadership.following();
  expect(node.evaluator.available).toBe(false);
  expect(readStale(node, "key")).toEqual(["old", 0]);
  expect(readStale(node, "absent")).toEqual([null, 0]);
});

test("a stale read omits expired keys without logging the time", () => {
  const node = new KvNode();
  write(node.evaluator, "key", header("value", node.clock.wall + 1000));
  node.settle();
  node.evaluator.leadership.following();
  const { lastIndex } = node.group;
  expect(readStale(node, "key")).toEqual(["value", 0]);
  node.clock.wall += 1000;
  expect(readStale(node, "key")).toEqual([null, 0]);
  node.settle();
  expect(node.group.lastIndex).toBe(lastIndex);
  expect(node.storage.get(node.group.id, headerKey(0, "key"), "anywhere")).not.toBeNull();
});
