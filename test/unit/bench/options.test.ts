// Tests the command line of `npm run bench`.
import {
  COLLECTIONS_PLAN,
  WRITES_PLAN,
  FULL_PLAN,
  STANDARD_PLAN,
  TINY_PLAN,
  USUAL_LISTS,
} from "../../../bench/redis/load-lists";
import { WORKLOAD_NAMES } from "../../../bench/load/index";
import { optionsOf } from "./redis-options";

test("without options, the standard plan is measured", () => {
  expect(optionsOf()).toEqual({
    hasHttpApis: true,
    seconds: 2,
    warmUpSeconds: 0.5,
    repetitions: 3,
    plan: STANDARD_PLAN,
    only: [],
    keys: 100_000,
    keysGiven: false,
    cacheBytes: 48 * 2 ** 20,
    servers: ["basalt", "redis"],
    optionalServers: ["redis"],
    seed: 1,
    label: "bench",
    quietMs: 400,
    keepsServers: false,
  });
});

test("the DynamoDB API is measured with a whole plan, and not with a selection", () => {
  expect(optionsOf("--full").hasHttpApis).toBe(true);
  for (const word of ["--tiny", "--collections", "--only=hot", "--workload=get", "--server=redis"])
    expect(optionsOf(word).hasHttpApis).toBe(false);
});

test("options take lists, and both spellings of a value are accepted", () => {
  const options = optionsOf(
    "--pipeline",
    "1,4,16",
    "--clients=10,500",
    "--workload",
    "get,incr-spread",
    "--distribution",
    "zipfian,hot",
    "--data=memory,disk",
    "--rate",
    "0,5000",
    "--only",
    "p16,hot",
    "--keys",
    "77",
    "--server=redis-memory,basalt",
  );
  expect(options.plan).toEqual([
    {
      workloads: ["get", "incr-spread"],
      pipelines: [1, 4, 16],
      clients: [10, 500],
      valueBytes: [64],
      distributions: ["zipfian", "hot"],
      data: ["memory", "disk"],
      rates: [0, 5000],
    },
  ]);
  expect(options.only).toEqual(["p16", "hot"]);
  expect([options.keys, options.keysGiven]).toEqual([77, true]);
  expect(options.servers).toEqual(["basalt", "redis-memory"]);
  expect(options.optionalServers).toEqual([]);
});

test("a list that is given replaces only its own default", () => {
  expect(optionsOf("--value-bytes", "1024").plan).toEqual([{ ...USUAL_LISTS, valueBytes: [1024] }]);
  expect(optionsOf("--value-bytes", "1024", "--tiny").plan).toEqual([
    { ...USUAL_LISTS, valueBytes: [1024], clients: [8] },
  ]);
});

test("--full, --collections and --writes select their plans", () => {
  expect(optionsOf("--full").plan).toBe(FULL_PLAN);
  expect(optionsOf("--collections").plan).toBe(COLLECTIONS_PLAN);
  expect(optionsOf("--writes").plan).toBe(WRITES_PLAN);
});

test("--server all measures every server, and all but Basalt may be missing", () => {
  expect(optionsOf("--server", "all")).toMatchObject({
    servers: ["basalt", "redis", "redis-memory", "kvrocks", "kvrocks-no-sync"],
    optionalServers: ["redis", "redis-memory", "kvrocks", "kvrocks-no-sync"],
  });
});

describe("--tiny", () => {
  test("--tiny is short", () => {
    expect(optionsOf("--tiny")).toMatchObject({
      repetitions: 1,
      plan: TINY_PLAN,
      keys: 1000,
      label: "tiny",
    });
  });

  test("options that are given override those of --tiny", () => {
    expect(optionsOf("--keys", "50", "--tiny")).toMatchObject({
      keys: 50,
    });
  });
});

describe("a wrong command line is refused with a sentence", () => {
  test.each([
    [["--pipelines", "1"], "The bench has no option --pipelines. Did you mean --pipeline? See --help."],
    [["--frobnicate"], "The bench has no option --frobnicate. See --help."],
    [["__proto__"], 'The bench takes only options, not "__proto__".'],
    [["--constructor", "1"], "The bench has no option --constructor. See --help."],
    [["tiny"], 'The bench takes only options, not "tiny".'],
    [["--seconds"], "--seconds needs a value: N."],
    [["--seconds="], "--seconds needs a value: N."],
    [["--seconds", "-1"], '--seconds must be a number from 0.05 to 3600, not "-1".'],
    [["--seconds", "1e3"], '--seconds must be a number from 0.05 to 3600, not "1e3".'],
    [["--repetitions", "2.5"], "--repetitions must be a whole number, not 2.5."],
    [["--clients", "1,,2"], '--clients must be a number from 1 to 10000, not "".'],
    [["--clients", "0"], '--clients must be a number from 1 to 10000, not "0".'],
    [["--clients", "5,5"], "--clients contains a duplicate."],
    [["--keys", "1", "--keys", "2"], "--keys is given twice."],
    [["--workload", "set,scan"], `--workload accepts ${WORKLOAD_NAMES.join(", ")}, not "scan".`],
    [
      ["--server", "memcached"],
      '--server accepts basalt, basalt-epoll, basalt-net, redis, redis-memory, kvrocks, kvrocks-no-sync, not "memcached".',
    ],
    [["--tiny=yes"], "--tiny takes no value."],
    [
      ["--label", "../up"],
      '--label may contain only lower-case letters, digits, dots and hyphens, not "../up".',
    ],
    [
      ["--clients", "10000", "--pipeline", "1000", "--value-bytes", "1024"],
      "Clients × pipeline × size of a request exceeds 1 GiB, the limit of the load generator.",
    ],
    [["--only", "no-such-case"], "--only matches no case."],
    [["--full", "--pipeline", "1"], "--full cannot be combined with a list or with another plan."],
    [["--full", "--tiny"], "--full cannot be combined with a list or with another plan."],
    [["--rate", "-5"], '--rate must be a number from 0 to 10000000, not "-5".'],
    [["--rate", "0,9000,5000"], "--rate must be in ascending order."],
    [["--cache-bytes", "5"], '--cache-bytes must be a number from 2097152 to 8589934592, not "5".'],
  ])("%j is refused", (words, sentence) => {
    expect(() => optionsOf(...words)).toThrow(expect.objectContaining({ code: "USAGE", message: sentence }));
  });
});
