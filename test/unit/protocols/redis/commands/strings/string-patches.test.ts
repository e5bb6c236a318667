// Small changes of long strings: they write little, and every reader sees them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Space, decodeValueHeader, elementPrefixLength } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

const KIB = 1024;
const HEADERS = String.fromCharCode(Space.header);
const ELEMENTS = String.fromCharCode(Space.element);
const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
process.stdout.write(`string patches: seed ${seed} (BASALT_TEST_SEED)\n`);

function encodingOf(node: RedisNode): number {
  return decodeValueHeader(node.page(HEADERS).values[0]!).encoding;
}

/** The bytes that one call logs, on average. */
function loggedBytes(node: RedisNode, calls: number, call: (at: number) => unknown): number {
  const { statistics } = node.kv.evaluator;
  const before = statistics.bytesTotal;
  for (let at = 0; at < calls; at++) call(at);
  return (statistics.bytesTotal - before) / calls;
}

interface Vector {
  readonly writes: readonly (readonly [offset: number, hex: string])[];
  readonly encoding: number;
  readonly rows: Readonly<Record<string, string>>;
}

const VECTORS_PATH = join(__dirname, "../../../../../../../test/vectors/strings.json");

test.each(JSON.parse(readFileSync(VECTORS_PATH, "utf8")) as Vector[])(
  "the rows are those of vector %#",
  (vector) => {
    const node = new RedisNode();
    const client = node.connect();
    for (const [offset, hex] of vector.writes)
      client.call("SETRANGE", "k", offset, Buffer.from(hex, "hex").toString("latin1"));
    const { keys, values } = node.page(ELEMENTS);
    const hexOf = (text: string): string => Buffer.from(text, "latin1").toString("hex");
    const rows = keys.map((key, at) => [hexOf(key.slice(elementPrefixLength(key))), hexOf(values[at]!)]);
    expect([encodingOf(node), Object.fromEntries(rows)]).toEqual([vector.encoding, vector.rows]);
  },
);

test.each<[string, number, (client: CommandClient, random: SeededRandom) => unknown]>([
  ["SETBIT", 1000, (client, random) => client.call("SETBIT", "k", random.below(800_000), 1)],
  [
    "BITFIELD",
    1200,
    (client, random) => client.call("BITFIELD", "k", "INCRBY", "u16", `#${random.below(50_000)}`, 1),
  ],
  ["SETRANGE", 1600, (client, random) => client.call("SETRANGE", "k", random.below(99_000), "0123456789")],
  ["APPEND", 1600, (client) => client.call("APPEND", "k", "0123456789")],
])("%s logs at most %i bytes in a string of 100,000", (_, most, call) => {
  const [node, random] = [new RedisNode(), new SeededRandom(seed)];
  const client = node.connect();
  client.call("SET", "k", "\0".repeat(100_000));
  expect(loggedBytes(node, 1000, () => call(client, random))).toBeLessThan(most);
});

test("PFADD and PFCOUNT log a part of a dense sketch", () => {
  const node = new RedisNode();
  const client = node.connect();
  client.call("PFADD", "k", "first");
  client.call("PFDEBUG", "TODENSE", "k");
  const addAndCount = (at: number): unknown => client.pipeline(["PFADD", "k", at], ["PFCOUNT", "k"]);
  expect(loggedBytes(node, 300, addAndCount)).toBeLessThan(2 * KIB);
  client.call("SET", "copy", client.call("GET", "k") as string);
  expect(client.call("PFCOUNT", "copy", "absent")).toBe(client.call("PFCOUNT", "k"));
});

test("a time that changes again and again does not rewrite its string", () => {
  const node = new RedisNode();
  const client = node.connect();
  const value = "v".repeat(60_000);
  client.call("SET", "k", value, "EX", 100);
  client.call("EXPIRE", "k", 200);
  const change = (): unknown =>
    client.pipeline(["PERSIST", "k"], ["EXPIRE", "k", 9], ["GETEX", "k", "EX", 300]);
  expect(loggedBytes(node, 10, change)).toBeLessThan(300);
  expect(client.pipeline(["GET", "k"], ["TTL", "k"])).toEqual([value, 300]);
});

test.each([
  ["DEL", "k"],
  ["SET", "k", "w".repeat(5000)],
  ["BITOP", "NOT", "k", "k"],
  ["INCRBYFLOAT", "k", 1],
])("%s leaves no rows of a short string behind", (...words) => {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(
    ["SET", "k", "0".repeat(5000)],
    ["APPEND", "k", "1"],
    ["APPEND", "k", "2"],
    ["STRLEN", "k"],
  );
  expect(node.rows(ELEMENTS)).toHaveLength(2);
  const reply = client.call(...words);
  if (words[0] === "INCRBYFLOAT") expect(reply).toBe("13");
  expect(node.rows(ELEMENTS)).toEqual([]);
});

test.each([10 * KIB, 140 * KIB, 1200 * KIB])("all commands agree with a model on up to %i bytes", (size) => {
  const random = new SeededRandom(seed + size);
  let node = new RedisNode({ seed, hotRowsBytes: random.pick([0, 100 * KIB, 16 * KIB * KIB]) });
  node.isInMemory = () => random.chance(0.8);
  let client = node.connect();
  let model = Buffer.from("a");
  client.call("SET", "k", "a");
  const write = (offset: number, bytes: Buffer): void => {
    model = Buffer.concat([model], Math.max(model.length, offset + bytes.length));
    bytes.copy(model, offset);
  };
  const place = (): number =>
    random.chance(0.5) ? random.below(size) : Math.min(size, 64 * KIB) - random.below(300);
  const changes: (() => unknown)[] = [
    () => {
      const [at, bit] = [place(), random.below(8)];
      const old = model[at] ?? 0;
      expect(client.call("SETBIT", "k", at * 8 + bit, 1)).toBe((old >> (7 - bit)) & 1);
      write(at, Buffer.of(old | (0x80 >> bit)));
    },
    () => {
      const [at, bytes] = [place(), random.bytes(random.pick([1, 9, 257, 600, 5000]))];
      client.call("SETRANGE", "k", at, bytes.toString("latin1"));
      write(at, bytes);
    },
    () => {
      const [one, other, bytes] = [place(), place(), random.bytes(4)];
      const set = (at: number): (string | number)[] => ["SET", "u32", at * 8, bytes.readUInt32BE()];
      client.call("BITFIELD", "k", ...set(one), ...set(other));
      for (const at of [one, other]) write(at, bytes);
    },
    () => {
      client.pipeline(["APPEND", "k", "tail"], ["EXPIRE", "k", 1000]);
      write(model.length, Buffer.from("tail"));
    },
  ];
  const isModel = (reply: unknown): boolean => reply === model.toString("latin1");
  for (let round = 0; round < 8; round++) {
    for (let step = 0; step < 25; step++) random.pick(changes)();
    if (size > KIB * KIB && round % 3 === 2) {
      const [at, bytes] = [random.below(100 * KIB), Buffer.alloc(round * 600 * KIB, round)];
      client.call("SETRANGE", "k", at, bytes.toString("latin1"));
      write(at, bytes);
    }
    const [from, to] = [random.below(model.length), model.length - 1];
    const ones = model.subarray(from).reduce((sum, byte) => sum + ONES[byte]!, 0);
    expect(client.call("BITCOUNT", "k", from, to)).toBe(ones);
    const first = model.findIndex((byte, at) => at >= from && byte !== 0);
    expect(client.call("BITPOS", "k", 1, from)).toBe(
      first < 0 ? -1 : first * 8 + Math.clz32(model[first]!) - 24,
    );
    client.pipeline(["COPY", "k", "copy", "REPLACE"], ["BITOP", "OR", "or", "k", "absent"]);
    client.call("RESTORE", "restored", 0, client.call("DUMP", "k") as string, "REPLACE");
    expect(["k", "copy", "or", "restored"].filter((key) => !isModel(client.call("GET", key)))).toEqual([]);
    expect(client.call("DEBUG", "DIGEST-VALUE", "or")).toEqual(
      client.call("DEBUG", "DIGEST-VALUE", "restored"),
    );
    if (round === 4) {
      node = node.restarted();
      client = node.connect();
    }
  }
});

const ONES = Array.from({ length: 256 }, (_, byte) => byte.toString(2).replaceAll("0", "").length);
