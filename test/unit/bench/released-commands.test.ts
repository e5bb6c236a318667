// Tests that the benchmarks accept the command lines of released commits. Each one runs until it would start its first process.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { BENCHMARKS, chosenBenchmark } from "../../../bench/benchmarks";
import { helpOf } from "../../../bench/harness/benchmark";
import { readCommandLine } from "../../../bench/harness/command-line";
import { ROOT, Report, Rig } from "../../../bench/harness/index";
import { suites } from "../../../bench/micro/main";
import { BasaltError } from "../../../src/base/primitives/index";

const WORKLOADS = [
  "set,set-one-slot,get,mixed,mostly-get,churn,mget,mset,incr,incr-spread,hset,rate-limiter",
  "lpush,rpop,sadd,spop,zadd,zpopmin,hset-new,xadd,lrange,smembers,zrange,hgetall,hget,zscore",
  "json-set,json-get,json-set-member,json-get-member,json-set-large,json-get-large,bf-add",
].join();
const SERVERS = "basalt,basalt-epoll,basalt-net,redis,redis-memory,kvrocks,kvrocks-no-sync";
const SHARD_LOADS =
  "capacity,capacitySix,set,get,setDirect,setMany,getMany,setP16,mset,mget,msetP16,script,scriptSpread,queue";
const PATHS = ["redis", "dynamodb", "grpc", "http", "cluster"].map((each) => `${each}-read,${each}-write`);
const FILES = "--dir DIR --no-report";

/** Together, these have every flag and every name of the commits aee16c34, ed03675b and fdbd39e8. Never remove one. */
const RELEASED = [
  "bench",
  `bench --workload ${WORKLOADS} --pipeline 1,16 --clients 50,500 --value-bytes 64,1024 --server ${SERVERS}`,
  "bench --distribution uniform,zipfian,hot --data memory,disk --rate 0,5000 --cache-bytes 2097152 --server all",
  `bench --seconds 0.6 --warm-up-seconds 0 --repetitions 5 --only incr,hot --keys 1 --seed 0 --label speed --out DIR ${FILES}`,
  "bench --full --server both",
  "bench --collections --server durable",
  "bench --writes",
  "bench --values",
  "bench --tiny --workload set",
  `bench:archive --rounds 3 --seconds 7 ${FILES}`,
  "bench:beside 1000000 500",
  "bench:cache --keys 1000 --cached 100 --reads 1000 --rate 1 --policy allkeys-random",
  "bench:cache --policy allkeys-lru",
  "bench:churn",
  `bench:churn --minutes 1 --minute-seconds 1 --pages 1 --page-bytes 1 ${FILES}`,
  `bench:cluster --repeat 1 --seconds 0.1 --keys 1 --kills 0 --stops 0 --minutes 7 --peers ${FILES}`,
  "bench:cluster --loads setOne,set,setRedis,setFollower,setEtcd,setOneP16,setP16,setP16Redis,setFollowerP16,setMany,setManyEtcd",
  "bench:cluster --loads getOne,get,getFollower,mixed,mixedRedis,setLarge,setLargeRedis",
  "bench:documents --seconds 1 --turns 1 --clients 1 --pipeline 16 --only json-get,json-set,json-get-large,json-set-large,bf-add",
  `bench:dynamodb --repeat 3 --seconds 0.8 --items 100000 --ci --out DIR ${FILES}`,
  "bench:dynamodb --loads get,getBare,getDynalite,put,putIndexed,putBare,putDynalite,querySmall,queryLarge,index3,index10,index100",
  "bench:forwarding --base-dir ROOT --pairs 14 --seconds 1.2",
  `bench:gate --load set,get,set16,get16,mixed16,incr,set-16k,${PATHS.join()} --pairs 31 --repeat 20 --dir DIR`,
  "bench:gate --ci --require DIR/slow.js --budgets ROOT/bench/budgets.json --json DIR/gate.json",
  "bench:gate --base HEAD",
  "bench:gate --base-dir ROOT",
  `bench:groups --repeat 3 --seconds 1 --idle 1 --clients 1 --pipeline 16 --clusters 1,1000 ${FILES}`,
  `bench:http --repeat 3 --seconds 0.8 --ci --out DIR ${FILES}`,
  "bench:http --loads getBare,get,getRouted,setBare,set,setRouted,redis,redisTraced,redisConsole",
  "bench:micro parser encoder client resp-thresholds raft --task SET --time-ms 0 --warm-up-ms 0 --json DIR/micro.json",
  "bench:micro --tiny",
  `bench:ordered --repeat 3 --seconds 0.8 --keys 1 ${FILES}`,
  "bench:ordered --loads put,putEtcd,get,getEtcd,putFollower,getFollower,getMany,getOne,scanMany,scanOne",
  `bench:reshard --cases cutover,throughput,snapshot,oneCopy,growth,share --megabytes 200 --repeat 5 --growth-nodes 3 ${FILES}`,
  `bench:restart --keys 1 --rounds 5 --load-ms 100 --server redis ${FILES}`,
  "bench:scaling --setups one,three,six,inline,alone,cores --loads get,getDirect,set,setDirect",
  `bench:scaling --no-io-threads --repeat 1 --seconds 1 --warm-up-seconds 1 --keys 100 ${FILES}`,
  "bench:search --part vectors --vectors 1000 --queries 1 --python python3",
  "bench:search --part writes --seconds 1",
  "bench:search --part all",
  `bench:shards --loads ${SHARD_LOADS} --repeat 3 --seconds 1 --warm-up-seconds 3 --jobs 5 ${FILES}`,
  "bench:shards --keys 1",
  "bench:soak --minutes 7 --clients 1 --pipeline 1 --rate 1 --api-rate 1 --move-seconds 0 --cache-bytes 2097152",
  `bench:soak --keys 10 --value-bytes 1 --seed 0 --out DIR ${FILES}`,
  "flame --tool 0x --workload set --clients 1 --pipeline 16 --value-bytes 1024 --keys 1 --out DIR --dir DIR",
  "flame --tool perf --call-graph dwarf --cache-bytes 50331648 --seconds 2.5 --warm-up-seconds 0 --out DIR",
  `flame:shards --loads ${SHARD_LOADS} --seconds 3 --warm-up-seconds 6 --out DIR --dir DIR`,
];

const STARTED = new BasaltError("STARTED", "The benchmark has begun to measure.");

class RefusingRig extends Rig {
  override server(): never {
    throw STARTED;
  }

  override async started(starting: Promise<{ stop(): Promise<void> }>): Promise<never> {
    await (await starting).stop();
    throw STARTED;
  }
}

const { scripts } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")) as {
  scripts: Record<string, string>;
};

const { PATH } = process.env;
let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-released-"));
  // The real perf takes a second to show that it may record.
  writeFileSync(join(directory, "perf"), "#!/bin/sh\n", { mode: 0o755 });
  process.env["PATH"] = `${directory}:${PATH}`;
  for (const stream of [process.stdout, process.stderr]) jest.spyOn(stream, "write").mockReturnValue(true);
  for (const suite of suites) jest.spyOn(suite, "prepare").mockRejectedValue(STARTED);
});
afterEach(() => {
  jest.restoreAllMocks();
  rmSync(directory, { recursive: true, force: true });
});

/** Returns the error that has ended the benchmark, and the given options that it has not read until then. */
async function begin(line: string): Promise<{ error: unknown; unread: string[] }> {
  const [script, ...given] = line
    .split(" ")
    .map((word) => word.replace(/^(DIR|ROOT)/, (place) => (place === "DIR" ? directory : ROOT)));
  const [, fixed] = scripts[script!]!.split("build/bench/main.js");
  const [name, words] = chosenBenchmark([...(fixed!.match(/\S+/g) ?? []), ...given]);
  const code = await BENCHMARKS[name]!.load();
  const options = readCommandLine(helpOf(name, BENCHMARKS[name]!, code), words)!;
  const own = Object.entries(code.OPTIONS).filter(([option]) => options.has(option));
  const [has, text] = [jest.spyOn(options, "has"), jest.spyOn(options, "text")];
  const report = new Report(name, "", {
    startedAt: "",
    commit: "",
    modified: false,
    command: "",
    machine: "",
  });
  const error: unknown = await code
    .run(options, new RefusingRig(directory), report)
    .catch((each: unknown) => each);
  const unread = own.filter(
    ([option, { placeholder }]) =>
      !(placeholder === undefined ? has : text).mock.calls.some(([read]) => read === option),
  );
  return { error, unread: unread.map(([option]) => option) };
}

test.each(RELEASED)("%s is accepted, and all its options are read", async (line) => {
  // This machine may lack a peer.
  const code: unknown = expect.stringMatching(/^(STARTED|NOT_INSTALLED)$/);
  expect(await begin(line)).toMatchObject({ error: { code }, unread: [] });
});

test.each([
  ["", "latency"],
  ["--out DIR --no-report --dir=DIR", "latency"],
  ["--standard", "redis"],
  ["--out DIR --seconds 1", "redis"],
])("the options '%s' select %s", (line, name) => {
  expect(chosenBenchmark(line.match(/\S+/g) ?? [])[0]).toBe(name);
});

test.each([
  ["bench:micro row-cache", "parser, encoder, client, resp-thresholds, raft"],
  ["bench:forwarding", "--base-dir"],
  ["bench:archive --keys 100", "--standby"],
  ["bench:archive --standby --rounds 2", "--rounds"],
  ["bench:archive --day --seconds 2", "--day"],
  ["bench:shards --keys 1 --loads setDirect", "from 100"],
])("%s is refused with a hint", async (line, hint) => {
  const message: unknown = expect.stringContaining(hint);
  expect((await begin(line)).error).toMatchObject({ code: "USAGE", message });
});
