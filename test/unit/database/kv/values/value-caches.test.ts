// Tests runs, cached nodes and held changes against a model. Batches are sealed, committed and applied at random, commands are taken back,
// leadership is lost, and the budgets are tiny. Each view must show exactly its own state.
import { SeededRandom, prefixEnd } from "../../../../../src/base/primitives/index";
import { OwnedView, PinnedReader, Run, notReady, runFrom } from "../../../../../src/database/kv/index";
import type { NotReady, Reader } from "../../../../../src/database/kv/index";
import {
  elementPrefix,
  nameSubKey,
  nodeKey,
  unpackStrings,
  versionBytes,
} from "../../../../../src/storage/engine/index";
import { limitRuns } from "../../../../sim/collection-limits";
import { GROUP, KvNode } from "../kv-node";

const ROWS = { prefix: elementPrefix(0, "hash", versionBytes(1, 0)), hasContents: true };
const TREE = elementPrefix(0, "list", versionBytes(1, 1));
const NODES = 12;
const PAGE = { maxRows: 7, maxBytes: 1000 };

/** The rows by their keys. */
type State = ReadonlyMap<string, string>;

class World {
  readonly node: KvNode;
  private latest: State = new Map();
  private committed: State = new Map();
  /** The state after each batch that is not committed. */
  private readonly pending = new Map<number, State>();
  private readonly pinned: { reader: PinnedReader; state: State }[] = [];
  readonly seen = { latest: 0, committed: 0, pinned: 0 };

  constructor(private readonly random: SeededRandom) {
    this.node = new KvNode({ hotRowsBytes: random.pick([3000, 20_000, 200_000]) });
  }

  step(): void {
    const { node, random } = this;
    const { evaluator, group } = node;
    const choice = random.below(100);
    if (choice < 30) this.write();
    else if (choice < 42) this.read("latest");
    else if (choice < 54) this.read("committed");
    else if (choice < 66) node.endTurn();
    else if (choice < 76) node.commit(Math.max(0, group.lastIndex - random.below(3)));
    else if (choice < 84) node.apply(random.chance(0.7));
    else if (choice < 88) this.pin();
    else if (choice < 99) this.readPinned();
    else if (random.chance(0.3)) this.failOver();
    for (const [sequence, state] of this.pending) {
      if (sequence > evaluator.overlay.committedSequence) break;
      this.committed = state;
      this.pending.delete(sequence);
    }
  }

  private write(): void {
    const { random } = this;
    const { evaluator } = this.node;
    const holding = random.pick(["nothing", "collections", "collections"] as const);
    const session = evaluator.beginLatest(0, false, holding);
    const next = new Map(this.latest);
    const change = (key: string, value: string | null): unknown =>
      value === null ? next.delete(key) : next.set(key, value);
    for (let count = random.chance(0.02) ? 80 : random.between(1, 4); count > 0; count--) {
      const long = random.chance(0.0005) ? 5000 : 0;
      const value = random.chance(0.25) ? null : String(random.below(1000)).padEnd(long, ".");
      const isNode = random.chance(0.4);
      const number = random.below(NODES);
      const key = isNode ? nodeKey(TREE, number) : ROWS.prefix + nameSubKey(`field ${random.below(60)}`);
      change(key, value);
      // The end of a transaction writes nodes by their keys.
      if (isNode && (holding !== "nothing" || random.chance(0.5))) session.putNode(TREE, number, value);
      else if (value === null) session.delete(key);
      else session.put(key, value);
    }
    if (random.chance(0.01)) {
      const prefix = random.pick([TREE, ROWS.prefix]);
      session.deleteRange(prefix, prefixEnd(prefix)!);
      for (const key of next.keys()) if (key.startsWith(prefix)) next.delete(key);
    }
    if (random.chance(0.3))
      this.check(session, next, "latest", () => {
        session.rows.tier = "anywhere";
      });
    if (random.chance(0.2)) return evaluator.abandon();
    this.pending.set(evaluator.finish(), next);
    this.latest = next;
  }

  private read(view: "latest" | "committed"): void {
    const { evaluator } = this.node;
    const session =
      view === "latest" ? evaluator.beginLatest(0, false, "collections") : evaluator.beginCommitted();
    this.check(session, this[view], view, () => {
      session.rows.tier = "anywhere";
    });
    evaluator.finish();
  }

  private pin(): void {
    const { evaluator, storage } = this.node;
    evaluator.views.pin((view) => {
      if (view === undefined) return;
      const page = storage.scan(
        GROUP,
        { lower: "\x11", upper: "\x12", maxRows: 1000, maxBytes: 1e9 },
        "anywhere",
      );
      if (typeof page !== "object") throw new Error("A scan that may block is answered.");
      const state = new Map(page.keys.map((key, at) => [key, page.values[at]!]));
      this.pinned.push({ reader: new PinnedReader(new OwnedView(view), () => undefined), state });
    });
  }

  private readPinned(): void {
    const { pinned, random, node } = this;
    if (pinned.length === 0) return;
    const { reader, state } = random.pick(pinned);
    this.check(reader, state, "pinned", () => {
      reader.load(() => undefined);
      node.loadAll();
    });
    if (pinned.length > 2 || random.chance(0.5)) pinned.shift()!.reader.view.release();
  }

  /** The open batch is lost. */
  private failOver(): void {
    const { node } = this;
    const { open } = node.evaluator.overlay;
    node.commitAll();
    this.pending.delete(open.sequence);
    this.committed = [...this.pending.values()].at(-1) ?? this.committed;
    this.pending.clear();
    this.latest = this.committed;
    node.evaluator.leadership.following();
    node.lead(node.group.term + 1);
  }

  private check(reader: Reader, state: State, view: keyof World["seen"], load: () => void): void {
    const ready = <T>(read: () => T | NotReady): T => {
      for (let answer = read(); ; answer = read()) {
        if (answer !== notReady) return answer;
        load();
      }
    };
    const first = this.random.chance(0.7) ? "" : nameSubKey(`field ${this.random.below(4)}`);
    const found: string[] = [];
    for (let from: string | undefined = first; from !== undefined;) {
      const subKey: string = from;
      const run: Run = ready(() => runFrom(reader, ROWS, subKey, PAGE));
      if (reader.cachedRun(ROWS, subKey) instanceof Run) this.seen[view]++;
      found.push(...unpackStrings(run.packed));
      from = run.next;
    }
    const keys = [...state.keys()].filter((key) => key.startsWith(ROWS.prefix) && key >= ROWS.prefix + first);
    expect(found).toEqual(keys.sort().flatMap((key) => [key.slice(ROWS.prefix.length + 4), state.get(key)]));
    const numbers = Array.from({ length: NODES }, (_, number) => number);
    const nodes = numbers.map((number) => state.get(nodeKey(TREE, number)) ?? null);
    expect(numbers.map((number) => ready(() => reader.getNode(TREE, number)))).toEqual(nodes);
    if (this.random.chance(0.8)) return;
    const page = ready(() => reader.scan(TREE, prefixEnd(TREE)!, { maxRows: 100, maxBytes: 1e9 }));
    expect(page.values).toEqual(nodes.filter((value) => value !== null));
  }
}

test("no view shows a run or a node that is stale or ahead", () => {
  const seen = { latest: 0, committed: 0, pinned: 0 };
  for (let seed = 1; seed <= Number(process.env["SEEDS"] ?? 25); seed++) {
    const random = new SeededRandom(seed);
    limitRuns(random.pick([2, 8, 128]));
    const world = new World(random);
    for (let step = 0; step < 500; step++) world.step();
    for (const view of ["latest", "committed", "pinned"] as const) seen[view] += world.seen[view];
  }
  expect(Math.min(...Object.values(seen))).toBeGreaterThan(200);
});

test("a reply from a run or a node waits for the batch that has changed it, and for no other", () => {
  const node = new KvNode();
  const { evaluator } = node;
  const write = (value: string): number => {
    const session = evaluator.beginLatest(0, false, "collections");
    session.put(ROWS.prefix + nameSubKey("field"), value);
    session.putNode(TREE, 0, value);
    return evaluator.finish();
  };
  const awaited = (): number[] =>
    [(reader: Reader) => runFrom(reader, ROWS, "", PAGE), (reader: Reader) => reader.getNode(TREE, 0)].map(
      (read) => {
        read(evaluator.beginLatest(0, false, "collections"));
        return evaluator.finish();
      },
    );
  write("old");
  node.settle();
  expect([awaited(), awaited()].flat()).toEqual([0, 0, 0, 0]);
  const sequence = write("new");
  expect(awaited()).toEqual([sequence, sequence]);
  node.endTurn();
  expect(awaited()).toEqual([sequence, sequence]);
  node.settle();
  expect(awaited()).toEqual([0, 0]);
});

test("runs stay within their share of the hot rows, and a collection that is read once gets none", () => {
  limitRuns(128);
  const node = new KvNode({ hotRowsBytes: 400_000 });
  const { evaluator } = node;
  const { runs } = evaluator.overlay.cache;
  const collections = Array.from({ length: 40 }, (_, at) => ({
    prefix: elementPrefix(0, `hash ${at}`, versionBytes(1, 0)),
    hasContents: true,
  }));
  for (const { prefix } of collections) {
    const session = evaluator.beginLatest();
    for (let field = 0; field < 100; field++) session.put(prefix + nameSubKey(String(field)), "v".repeat(60));
    evaluator.finish();
    node.settle();
  }
  const sizes = (times: number): number[] =>
    collections.map((rows) => {
      for (let time = 0; time < times; time++) {
        runFrom(evaluator.beginCommitted(), rows, "", PAGE);
        evaluator.finish();
      }
      return runs.heldBytes;
    });
  expect(Math.max(...sizes(1))).toBe(0);
  const most = Math.max(...sizes(2));
  expect(most).toBeGreaterThan(50_000);
  expect(most).toBeLessThan(120_000);
});
