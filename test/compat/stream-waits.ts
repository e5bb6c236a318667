// For blocking.test.ts: commands that wait for entries of streams, and commands that end such waits.
import type { ByteString, SeededRandom } from "../../src/base/primitives/index";

type Words = readonly ByteString[];

const STREAMS = ["s1", "s2", "s3"];
const GROUPS = ["g1", "g2"];

export function streamRead(random: SeededRandom): Words {
  const streams = random.shuffle([...STREAMS]).slice(0, random.between(1, 3));
  const ids = streams.map(() => random.pick(["$", "$", "0", "1000"]));
  const count = random.chance(0.5) ? ["COUNT", "1"] : [];
  if (random.chance(0.5)) {
    const [stream, consumer] = [random.pick(STREAMS), random.pick(["alice", "bob"])];
    const group = ["GROUP", random.pick(GROUPS), consumer];
    return ["XREADGROUP", ...group, ...count, "BLOCK", "0", "STREAMS", stream, ">"];
  }
  return ["XREAD", ...count, "BLOCK", "0", "STREAMS", ...streams, ...ids];
}

/** `step` rises, and so do the ids of new entries. */
export function streamAction(random: SeededRandom, step: number): readonly Words[] {
  const stream = random.pick(STREAMS);
  const add = (number: number): Words => [
    "XADD",
    random.pick(STREAMS),
    `${step}-${number}`,
    "f",
    String(number),
  ];
  const group = random.pick(GROUPS);
  return random.pick<() => readonly Words[]>([
    () => STREAMS.map((each) => ["XGROUP", "CREATE", each, group, "$", "MKSTREAM"]),
    () => STREAMS.map((each) => ["XGROUP", "CREATE", each, group, "0", "MKSTREAM"]),
    () => [["XGROUP", "DESTROY", stream, group]],
    () => [["XGROUP", "SETID", stream, group, "0"]],
    () => [["XREADGROUP", "GROUP", group, "carol", "STREAMS", stream, ">"]],
    () => [
      ["MULTI"],
      ["DEL", stream],
      ["XGROUP", "CREATE", stream, group, "0", "MKSTREAM"],
      add(6),
      ["EXEC"],
    ],
    () => [add(1)],
    () => [add(1), ["XLEN", stream], add(2)],
    // Without XDEL: see the difference "deleted-before-delivery".
    () => [["MULTI"], add(1), add(2), add(3), ["EXEC"], ["XDEL", stream, `${step}-2`]],
    () => [["XTRIM", stream, "MAXLEN", "1"], ["XSETID", stream, `${step}-0`], add(4)],
    () => [["DEL", stream], random.chance(0.5) ? ["RPUSH", stream, "x"] : add(5)],
    () => [["DEL", ...STREAMS]],
  ])();
}
