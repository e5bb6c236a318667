// Makes the parts of random commands. There are few keys, so that most commands meet one that exists. Its type changes
// now and then. Fields, values and numbers lie near the points where the behaviour changes.
//
// Results that depend on time must stay comparable. Most times to live are thousands of seconds apart and never run out
// during a test. The others lie in the past, or last milliseconds, and then the test waits for their end.
import type { ByteString } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";

/** The year 2200. An expiry time from then on was given as an absolute time, so both servers must show exactly the same. */
export const ABSOLUTE_FROM_SECONDS = 7_258_118_400;

export interface RandomCommand {
  readonly words: readonly ByteString[];
  readonly tags: readonly string[];
  /** If one of these keys exists before the command, the command is expected to succeed. */
  readonly keys: readonly ByteString[];
  /** A key that has expired, or will in a moment. The next command looks at it, so that both servers remove it. */
  readonly expires?: ByteString;
  /** The key has not expired yet, so wait first. */
  readonly soon?: boolean;
  /** The server closes the connection after this command. */
  readonly closes?: boolean;
}

export type Pool =
  | "integer"
  | "string"
  | "hash"
  | "list"
  | "set"
  | "sortedSet"
  | "places"
  | "stream"
  | "float"
  | "bitmap"
  | "sketch";

const POOLS: Readonly<Record<Pool, readonly ByteString[]>> = {
  integer: ["n:0", "n:1", "n:2", "{n}:3"],
  string: ["s:0", "s:1", "s{tag}2", "s:\x00\xff\r\n3"],
  hash: ["h:0", "h:1", "h:2"],
  sortedSet: ["z:0", "z:1", "z:2"],
  places: ["g:0", "g:1", "g:2"],
  set: ["t:0", "t:1", "t:2", "t:3"],
  list: ["q:0", "q:1", "q:2"],
  stream: ["x:0", "x:1", "x:2"],
  float: ["d:0", "d:1"],
  bitmap: ["b:0", "b:1", "b:2", "b:3"],
  sketch: ["p:0", "p:1", "p:2", "p:3"],
};
export const ALL_KEYS = Object.values(POOLS).flat();
/**
 * Keys for commands that want a value of another type. Sketches are left out, because only their own commands may
 * change them: see `corrupt-sketches` in differences.json.
 */
const OTHER_KEYS = ALL_KEYS.filter((key) => !POOLS.sketch.includes(key));
/** Only GEOADD writes this key. In the others, ZADD puts many members into one place, and COUNT would choose among them: see `equal-distances`. */
export const APART = "places apart";
/** The members that most commands on places name. No two are equally far from a third. */
export const COMMON_PLACES = [0, 1, 3, 7, 15].map((step, at) => [`${13.4 + step / 256}`, "52.5", `p${at}`]);
const FIELDS = ["f0", "f1", "f2", "f3", "f4", "", "f\x00\r\n", "field with a longer name", "7", "f9"];
const INTEGERS = [
  "0",
  "1",
  "-1",
  "42",
  "9223372036854775807",
  "-9223372036854775808",
  "9007199254740993",
  "-17",
];
const NO_INTEGERS = ["", " 1", "1 ", "01", "-0", "+1", "1.5", "abc", "9223372036854775808", "0x10", "--1"];
/** Times to live are further apart than any test lasts, and never the same twice. */
const TIME_STEP_SECONDS = 10_000;
const TIME_STEPS = 100_003;
/** The ids of stream entries begin here, in the year 2100. */
const FIRST_ENTRY_MS = 4_102_444_800_000;

export class CommandMaker {
  readonly random: SeededRandom;
  private readonly startSeconds: number;
  private times = 0;
  private entries = 0;

  constructor(random: SeededRandom, startMs: number) {
    this.random = random;
    this.startSeconds = Math.floor(startMs / 1000);
  }

  /** Commands that give every key a value. */
  population(): RandomCommand[] {
    return [
      ...POOLS.integer.map((key) => plain(["SET", key, String(this.random.below(1000))], [key])),
      ...POOLS.string.map((key) => plain(["SET", key, this.value()], [key])),
      ...POOLS.hash.map((key) => plain(["HSET", key, ...this.pairs(1, 6)], [key])),
      ...POOLS.sortedSet.map((key) => plain(["ZADD", key, "1", "a", "2", "b", "2.5", "m1"], [key])),
      ...[...POOLS.places, APART].map((key) => plain(["GEOADD", key, ...COMMON_PLACES.flat()], [key])),
      ...POOLS.set.map((key) => plain(["SADD", key, this.field(), String(this.random.below(12))], [key])),
      ...POOLS.list.map((key) => plain(["RPUSH", key, this.value(), this.value()], [key])),
      ...POOLS.stream.flatMap((key) =>
        [1, 2].map(() => plain(["XADD", key, this.entryId(), "f", this.value()], [key])),
      ),
      ...POOLS.float.map((key) => plain(["SET", key, String(this.random.below(1000) / 8)], [key])),
      ...POOLS.bitmap.map((key) => plain(["SET", key, this.value()], [key])),
      ...POOLS.sketch.map((key) => plain(["PFADD", key, this.value()], [key])),
    ];
  }

  key(pool: Pool): ByteString {
    return this.random.pick(this.random.chance(0.95) ? POOLS[pool] : OTHER_KEYS);
  }

  keys(low: number, high: number): ByteString[] {
    return Array.from({ length: this.random.between(low, high) }, () => this.random.pick(ALL_KEYS));
  }

  field(): ByteString {
    return this.random.chance(0.02) ? this.longName() : this.random.pick(FIELDS);
  }

  /** A field or member of 64 KiB or just above. They differ only at their ends. */
  longName(): ByteString {
    return "n".repeat(65_536) + this.random.pick(["", "a", "b"]);
  }

  pairs(low: number, high: number): ByteString[] {
    const count = this.random.between(low, high);
    return Array.from({ length: count }, () => [this.field(), this.value()]).flat();
  }

  integer(): ByteString {
    const { random } = this;
    if (random.chance(0.05)) return random.pick(NO_INTEGERS);
    return random.chance(0.3) ? random.pick(INTEGERS) : String(random.below(20_000) - 10_000);
  }

  value(): ByteString {
    const { random } = this;
    if (random.chance(0.2)) return this.integer();
    if (random.chance(0.02)) return this.bytes(random.pick([65_535, 65_536, 65_537, 131_072, 200_000]));
    return this.bytes(random.pick([0, 1, 3, 16, 17, 40, 300]));
  }

  /** An offset near the points where strings change their form. */
  offset(): number {
    const { random } = this;
    if (random.chance(0.85)) return random.below(400);
    return random.pick([65_530, 65_536, 65_540, 131_070, 140_000, 300_000]);
  }

  /** The id of a new entry, above all earlier ones. */
  entryId(): ByteString {
    this.entries += this.random.between(1, 3);
    return `${FIRST_ENTRY_MS + this.entries}-${this.random.below(3)}`;
  }

  /** An id that one of the last entries may have. */
  oldEntryId(): ByteString {
    return `${FIRST_ENTRY_MS + Math.max(0, this.entries - this.random.below(60))}-${this.random.below(3)}`;
  }

  words(...words: (ByteString | number)[]): ByteString[] {
    return words.map((word) => (typeof word === "number" ? String(word) : this.cased(word)));
  }

  /** Seconds from now. */
  relativeSeconds(): number {
    this.times++;
    return TIME_STEP_SECONDS * (1 + ((this.times * 7919) % TIME_STEPS));
  }

  /** Seconds since 1970, later than any relative time reaches. */
  absoluteSeconds(): number {
    return ABSOLUTE_FROM_SECONDS + this.relativeSeconds();
  }

  pastSeconds(): number {
    return this.startSeconds - this.random.between(1, 1000);
  }

  /** Writes command names and options in any case. Keys and values never consist of capitals alone. */
  private cased(word: ByteString): ByteString {
    return /^[A-Z]+$/.test(word) && this.random.chance(0.2) ? word.toLowerCase() : word;
  }

  private bytes(length: number): ByteString {
    const { random } = this;
    if (length > 1000) return String.fromCharCode(random.between(0, 255)).repeat(length);
    return random.bytes(length).toString("latin1");
  }
}

/** A command with tags for its name and for its options. */
export function plain(
  words: readonly ByteString[],
  keys: readonly ByteString[],
  ...options: string[]
): RandomCommand {
  const name = (words[0] ?? "").toUpperCase();
  return { words, tags: [name, ...options.map((option) => `${name} ${option}`)], keys };
}
