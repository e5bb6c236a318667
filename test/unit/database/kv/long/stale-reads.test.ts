// Tests reads that need no leadership: they show what the node has applied, and nothing else.
import {
  Space,
  headerKey,
  spaceRange,
  ValueEncoding,
  ValueType,
} from "../../../../../src/storage/engine/index";
import type { ValueHeader } from "../../../../../src/storage/engine/index";
import { effectsNotProposed, loaded } from "../../../../../src/database/kv/index";
import type { Evaluator, PinnedReader, Steps } from "../../../../../src/database/kv/index";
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

function failStorage({ storage, disk }: KvNode): void {
  disk.failing.add("dataFlush");
  storage.flush();
  expect(() => storage.runAll()).toThrow("The disk failed");
}

test.each([false, true])(
  "a long read does not call a storage that has failed since its start (stale: %s)",
  (isStale) => {
    const node = new KvNode();
    write(node.evaluator, "key", header("value"));
    node.settle();
    const steps: string[] = [];
    let resume = (): void => undefined;
    function* read(reader: PinnedReader): Steps {
      yield (next) => {
        resume = next;
      };
      steps.push("resumed");
      const { lower, upper } = spaceRange(Space.header);
      yield (next) => reader.view.scan(lower, upper, { maxRows: 1, maxBytes: 100 }, () => next());
      steps.push("scanned");
    }
    node.evaluator.longReads.run(CLIENT, read, () => steps.push("answered"), isStale);
    failStorage(node);
    resume();
    node.loadAll();
    expect(steps).toEqual(["resumed"]);
  },
);

test("a stale read does not begin after the storage has failed", () => {
  const node = new KvNode();
  write(node.evaluator, "key", header("value"));
  node.settle();
  failStorage(node);
  expect(readStale(node, "key")).toEqual([undefined, effectsNotProposed]);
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
