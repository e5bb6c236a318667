// Tells a node's data directory from its copies.
import { NodeStarts } from "../../../../../src/cluster/control/index";

type Metadata = Map<string, string>;

let lastNumber = 0;
let isConnected = false;

beforeEach(() => {
  lastNumber = 0;
  isConnected = false;
});

function start(metadata: Metadata): NodeStarts {
  const storage = {
    readMetadata: (name: string) => metadata.get(name),
    writeMetadata: (name: string, value: string) => void metadata.set(name, value),
  };
  return new NodeStarts({ storage, processNumber: lastNumber++, isConnected: () => isConnected });
}

/** Starts node 3 on the directory. Returns whether the judge lets it in. */
function connects(directory: Metadata, judge: NodeStarts, incarnation = 77): boolean {
  const node = start(directory);
  const caller = { node: 3, incarnation, start: node.own };
  if ((judge.whyOutdated(caller) ?? judge.whyTaken(caller)) !== undefined) return false;
  judge.accept(caller);
  node.used();
  return true;
}

test("a copy is refused once the original has started again, however often either side restarts", () => {
  const [original, judging]: [Metadata, Metadata] = [new Map(), new Map()];
  expect(connects(original, start(judging))).toBe(true);
  const copy = new Map(original);
  for (let round = 0; round < 100; round++) {
    if (round % 40 === 0) expect(connects(original, start(judging))).toBe(true);
    expect(connects(copy, start(judging))).toBe(false);
  }
});

test("a directory that has moved is accepted, and its old place is then refused", () => {
  const [old, judge] = [new Map<string, string>(), start(new Map())];
  connects(old, judge);
  expect(connects(new Map(old), judge)).toBe(true);
  expect(connects(old, judge)).toBe(false);
});

test.each([1, 31, 32, 100])("a node that has missed %i starts accepts the next one", (missed) => {
  const [directory, judge, other] = [new Map<string, string>(), start(new Map()), start(new Map())];
  connects(directory, judge);
  for (let round = 0; round < missed; round++) connects(directory, other);
  expect(connects(directory, judge)).toBe(true);
});

test("a second process waits until the connection of the first has ended", () => {
  const [directory, judge] = [new Map<string, string>(), start(new Map())];
  connects(directory, judge);
  isConnected = true;
  expect(connects(directory, judge)).toBe(false);
  isConnected = false;
  expect(connects(directory, judge)).toBe(true);
});

test("a new incarnation and an earlier release are not compared with the known starts", () => {
  const [directory, judge] = [new Map<string, string>(), start(new Map())];
  for (let round = 0; round < 3; round++) connects(directory, judge);
  expect(judge.whyOutdated({ node: 3, incarnation: 77 })).toBeUndefined();
  expect(connects(new Map(), judge, 78)).toBe(true);
});

test("the records have their documented form", () => {
  const [directory, judging]: [Metadata, Metadata] = [new Map(), new Map()];
  const judge = start(judging);
  connects(directory, judge);
  connects(directory, judge);
  const hexOf = (text = ""): string => Buffer.from(text, "latin1").toString("hex");
  const u64s = (...numbers: number[]): string =>
    numbers.map((each) => each.toString(16).padStart(16, "0")).join("");
  expect(hexOf(directory.get("starts"))).toBe(`01${u64s(1, 2, 3, 2)}`);
  expect(hexOf(judging.get("starts of others"))).toBe(`01${u64s(3, 77, 2, 3)}`);
  expect(() => start(new Map([["starts", "\x02"]]))).toThrow("cannot be decoded");
});
