// Arguments at the end of 64 bits, and values at the end of the doubles.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import type { Reply } from "../../../../../../src/formats/resp/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";
import { ask } from "../documents/stored-rows";
import { AGGREGATORS, rowsOf } from "./series-model";
import type { Row } from "./series-model";

const LONG = 2n ** 63n - 1n;
const LAST = Number.MAX_SAFE_INTEGER;

function flow(): CommandClient {
  const client = new RedisNode().connect();
  ask(client, `TS.ADD k 1000 2 LABELS a b; TS.ADD k 2000 4; TS.ADD k ${LAST} 9`);
  return client;
}

test.each([
  [`0 ${LONG} COUNT ${LONG}`, `1000 2 2000 4 ${LAST} 9`],
  [`${LONG} ${LONG}`, ""],
  [`- + FILTER_BY_TS 2000 ${LONG}`, "2000 4"],
  [`- + FILTER_BY_TS ${LONG}`, ""],
  [`- + AGGREGATION avg ${LONG}`, "0 5"],
  [`- + AGGREGATION avg ${LONG} EMPTY`, "0 5"],
  [`- + AGGREGATION avg ${LONG} BUCKETTIMESTAMP +`, `${LAST} 5`],
  [`- + ALIGN 1500 AGGREGATION sum ${LONG}`, "0 2 1500 13"],
  [`- + ALIGN 1500 AGGREGATION sum ${LONG} BUCKETTIMESTAMP +`, `1500 2 ${LAST} 13`],
  [`- + ALIGN 1500 AGGREGATION sum ${LONG} BUCKETTIMESTAMP ~`, `0 2 ${LAST} 13`],
  [`- + ALIGN ${LONG - 1n} AGGREGATION sum ${LONG}`, "0 15"],
  [`0 3000 ALIGN ${LONG} AGGREGATION sum 1000`, "807 2 1807 4"],
  [`0 ${LONG} ALIGN end AGGREGATION sum 1000 COUNT 2`, "807 2 1807 4"],
])("the range %s gives [%s]", (options, expected) => {
  const client = flow();
  const rowsIn = (reply: Reply | undefined): string => (reply as Reply[][]).flat().join(" ");
  const [range, mrange] = ask(
    client,
    `TS.RANGE k ${options}; TS.MRANGE ${options} FILTER a=b GROUPBY a REDUCE max`,
  );
  expect([rowsIn(range), rowsIn((mrange as Reply[][])[0]![2])]).toEqual([expected, expected]);
});

test("settings, rules and deletions take 64-bit integers, but no larger ones", () => {
  const client = flow();
  const lines = [
    `TS.ALTER k RETENTION ${LONG}`,
    `TS.CREATE s RETENTION ${LONG} IGNORE ${LONG} 0; TS.CREATE all; TS.CREATE aligned`,
    `TS.CREATERULE s all AGGREGATION sum ${LONG}; TS.CREATERULE s aligned AGGREGATION sum 1000 ${LONG}`,
  ];
  expect(new Set(ask(client, lines.join("; ")))).toEqual(new Set(["OK"]));
  ask(client, "TS.MADD s 1000 1 s 1500 2 s 1900 4");
  expect(ask(client, `TS.GET all LATEST; TS.RANGE aligned - +; TS.DEL k ${LONG} ${LONG}`)).toEqual([
    [0, "7"],
    [[807, "3"]],
    0,
  ]);
  expect(ask(client, `TS.RANGE k - + COUNT ${LONG + 1n}; TS.ADD k ${LONG} 1`)).toEqual([
    expect.stringContaining(`from 1 to ${LONG}`),
    expect.stringContaining(`from 0 to ${LAST}`),
  ]);
});

test.each([1020, 520, 505])("aggregators, rules and reducers scale with values of 2^%i", (power) => {
  const random = new SeededRandom(power);
  const scale = 2 ** power;
  const client = new RedisNode().connect();
  const samples = Array.from({ length: 400 }, (_, at): Row => [at * 7, random.between(-15, 15)]);
  ask(client, "TS.CREATE k CHUNK_SIZE 280");
  for (const name of AGGREGATORS)
    ask(client, `TS.CREATE ${name}; TS.CREATERULE k ${name} AGGREGATION ${name} 1500`);
  client.call("TS.MADD", ...samples.flatMap(([time, value]) => ["k", time, String(value! * scale)]));
  const check = (name: string, what: string, reply: Reply, rows: readonly Row[]): void => {
    const times = name.startsWith("count") ? 0 : name.startsWith("var") ? 2 : 1;
    const actual = (reply as Reply[][]).map(([, text]) => Number(String(text).replace("inf", "Infinity")));
    const expected = rows.map(([, value], at) => {
      const scaled = [value!, value! * scale, value! * scale * scale][times]!;
      return Math.abs(scaled - actual[at]!) < 1e-9 * Math.max(scale, Math.abs(scaled)) ? actual[at] : scaled;
    });
    expect([name, what, actual]).toEqual([name, what, expected]);
  };
  for (const name of AGGREGATORS) {
    for (const duration of [5, 30, 1500]) {
      const buckets = { aggregators: [name], duration, align: 0, isFilled: true };
      const rows = rowsOf(samples, { from: 0, to: Infinity, buckets });
      const words = ["k", "-", "+", "AGGREGATION", name, duration, "EMPTY"];
      check(name, `range of ${duration}`, client.call("TS.RANGE", ...words), rows);
      check(name, `reversed range of ${duration}`, client.call("TS.REVRANGE", ...words), rows.toReversed());
      if (duration === 1500) check(name, "rule", client.call("TS.RANGE", name, "-", "+", "LATEST"), rows);
    }
  }
  const few = [15, 14, -13, -15, 2].map((value, at): Row => [at, value]);
  for (const [at, value] of few)
    client.call("TS.ADD", `r${at}`, 0, String(value! * scale), "LABELS", "a", "b");
  for (const name of ["avg", "sum", "std.p", "std.s", "var.p", "var.s"]) {
    const [groups] = ask(client, `TS.MRANGE - + FILTER a=b GROUPBY a REDUCE ${name}`) as Reply[][][];
    const buckets = { aggregators: [name], duration: 10, align: 0, isFilled: false };
    check(name, "reducer", groups![0]![2]!, rowsOf(few, { from: 0, to: 10, buckets }));
  }
});

test("the means of the largest double are that double", () => {
  const client = new RedisNode().connect();
  for (const time of [1, 4, 11, 29, 47, 48, 90]) client.call("TS.ADD", "k", time, String(Number.MAX_VALUE));
  const [[, ...values]] = client.call("TS.RANGE", "k", "-", "+", "AGGREGATION", "avg,twa,std.p", 100) as [
    Reply[],
  ];
  expect(values.map((value) => Number(value) / Number.MAX_VALUE)).toEqual([
    expect.closeTo(1, 12),
    expect.closeTo(1, 12),
    0,
  ]);
});

test("the limit of EMPTY counts from samples that would expire with the open bucket of LATEST", () => {
  const client = new RedisNode().connect();
  ask(client, "TS.CREATE s; TS.CREATE d RETENTION 1000 LABELS a b; TS.CREATERULE s d AGGREGATION sum 10");
  ask(client, `TS.MADD s 500 1 s ${LAST} 2`);
  const options = "- + LATEST AGGREGATION avg 10 EMPTY";
  const lines = `TS.RANGE d ${options}; TS.REVRANGE d ${options}; TS.MRANGE ${options} FILTER a=b`;
  expect(ask(client, lines)).toEqual(Array(3).fill(expect.stringContaining("more than 10000000 buckets")));
});

test("the empty buckets of all series of a query have a limit together", () => {
  const client = new RedisNode().connect();
  for (let at = 0; at < 12; at++) ask(client, `TS.ADD s${at} 0 1 LABELS a b; TS.ADD s${at} 9000000 2`);
  const query = (count: string) =>
    `TS.MRANGE - + ${count}AGGREGATION sum 1 EMPTY FILTER a=b GROUPBY a REDUCE sum`;
  const refusal = expect.stringContaining("more than 100000000 empty buckets in all series");
  expect(ask(client, `${query("")}; ${query("COUNT 8500000 ")}`)).toEqual([refusal, refusal]);
  const rows = [
    [0, "12"],
    [1, "0"],
  ];
  expect(ask(client, query("COUNT 2 "))).toEqual([[["a=b", [], rows]]]);
});
