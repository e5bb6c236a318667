// Compares one node with redis-server and Kvrocks under the loads of a plan.
import { installed, thousands } from "../harness/index";
import type { GivenOptions, Report, Rig } from "../harness/index";
import { USUAL_LISTS } from "./load-lists";
import { benchOptionsOf } from "./options";
import { casesOf } from "./plan";
import { reportRuns } from "./report";
import { BenchRunner } from "./runner";

export { OPTIONS } from "./options";
export const SUMMARY = `Compares Basalt with redis-server, if installed, under the same load. By default it measures a standard plan, and then
the DynamoDB API and the router, which takes 35 minutes. If you give any list, it measures every combination of the lists
instead. Lists that you do not give have these values:
  --workload ${USUAL_LISTS.workloads.join()} --pipeline 1,16 --clients 50 --value-bytes 64
  --distribution uniform --data memory --rate 0`;

export async function run(given: GivenOptions<string>, rig: Rig, report: Report): Promise<number> {
  const options = benchOptionsOf(given);
  const { seconds, warmUpSeconds, repetitions, quietMs } = options;
  const missing = options.optionalServers.filter((name) => rig.kinds[name].version() === undefined);
  const servers = options.servers.filter((name) => !missing.includes(name));
  const kinds = servers.map((name) => installed(rig.kinds[name]));
  const keys = [...new Set(casesOf(options).map((each) => thousands(each.keys)))].join(" or ");
  const method = options.keepsServers
    ? `Each load warmed up for ${warmUpSeconds} s, and then the same servers took turns of ${seconds} s. They were suspended in between, and Redis rewrote its log. Loads of GETs began on quiet servers.`
    : `Each repetition had fresh servers. A run had ${warmUpSeconds} s of warm-up and ${seconds} s of load. Its CPU time counted until the server had been quiet for ${quietMs} ms.`;
  report.name = options.label;
  report.add(
    `Measured with ${keys} keys: ${kinds.map((kind) => `${kind.title} ${kind.version()}`).join("; ")}.\n${method}`,
  );
  if (given.has("tiny"))
    report.add("> A tiny run only shows that everything works. Its figures mean nothing.");
  for (const name of missing) report.add(`> ${name} was skipped: it is not installed here.`);
  const hasDiskCases = casesOf(options).some(({ data }) => data === "disk");
  for (const { name } of kinds.filter(({ cacheArgs }) => hasDiskCases && cacheArgs === undefined))
    report.add(`> ${name} was skipped for data ten times the cache: the benchmark cannot limit its caches.`);
  reportRuns(report, await new BenchRunner(options, kinds, rig).run(), servers);
  if (!options.hasHttpApis) return 0;

  const words = ["--seconds", String(Math.min(600, Math.max(0.1, seconds))), "--repeat", String(repetitions)];
  if (given.has("out")) words.push("--out", given.text("out")!);
  if (given.has("no-report")) words.push("--no-report");
  return (await rig.benchmark(["dynamodb", ...words])) && (await rig.benchmark(["http", ...words])) ? 0 : 1;
}
