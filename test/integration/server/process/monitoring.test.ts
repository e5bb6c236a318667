// The dashboard and the alert rules must see real data: every metric and label that they use must exist in /metrics of a
// running cluster. And prometheus.yml must scrape the default port.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { eventually } from "../../../support/cluster/deadlines";
import { serverConfigWith } from "../../../support/server-config";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { freePorts } from "../../../support/processes/free-ports";
import { RedisClient } from "../../../support/processes/redis-client";

const MONITORING = join(REPOSITORY, "scripts", "monitoring");

interface Panel {
  readonly title: string;
  readonly type: string;
  readonly targets?: readonly { readonly expr: string; readonly legendFormat: string }[];
}

/** Words of PromQL that are not the name of a metric. */
const WORDS = new Set([
  "or",
  ..."sum max max_over_time min avg count by without rate increase histogram_quantile time le on ignoring group_left".split(
    " ",
  ),
]);

/** The metrics that an expression names, each with the labels that the expression uses. */
function metricsOf(expression: string): Map<string, Set<string>> {
  const grouped = [...expression.matchAll(/by \(([^)]*)\)/g)].flatMap(([, names]) => names!.split(/,\s*/));
  const plain = expression
    .replace(/\b(by|on) \([^)]*\)|offset \w+/g, " ")
    .replace(/\[[^\]]*\]/g, " ")
    .replace(/\{[^}]*\}/g, " ");
  const names = [...plain.matchAll(/[a-zA-Z_][a-zA-Z0-9_]*/g)].map(([name]) => name);
  const metrics = names.filter((name) => !WORDS.has(name) && !/^e[0-9]+$/.test(name));
  const filtered = [...expression.matchAll(/\{([^}]*)\}/g)].flatMap(([, inside]) =>
    [...inside!.matchAll(/([a-zA-Z_]+)\s*(?:=~|!~|!=|=)/g)].map(([, label]) => label!),
  );
  // Prometheus itself adds these two labels.
  const labels = [...grouped, ...filtered].filter((label) => label !== "instance" && label !== "job");
  return new Map(metrics.map((name) => [name, new Set(labels)]));
}

const started: BasaltProcess[] = [];

afterEach(async () => {
  await Promise.all(started.splice(0).map((node) => node.kill()));
});

/** Starts a cluster of two nodes. */
async function startCluster(directory: string, ...flags: string[]): Promise<BasaltProcess[]> {
  const ports = await freePorts(2);
  const members = ports.map((port, index) => `${index + 1}=127.0.0.1:${port}`).join(",");
  const start = (id: number) =>
    BasaltProcess.start({
      directory: join(directory, String(id)),
      metricsPort: "0",
      spawned: (node) => void started.push(node),
      flags: ["--node-id", String(id), "--cluster", members, ...flags],
    });
  return Promise.all([start(1), start(2)]);
}

function get(node: BasaltProcess, path: string): Promise<Response> {
  return fetch(`http://127.0.0.1:${node.ports["routerMetrics"]}${path}`);
}

/** The samples in /metrics: each name with the labels that it occurs with. */
function samplesOf(text: string): Map<string, Set<string>> {
  const samples = new Map<string, Set<string>>();
  for (const line of text.split("\n")) {
    const match = /^([a-zA-Z_:][a-zA-Z0-9_:]*)(?:\{([^}]*)\})? [-+0-9NI]/.exec(line);
    if (match === null) continue;
    const labels = [...(match[2] ?? "").matchAll(/([a-zA-Z_]+)="/g)].map(([, label]) => label!);
    const known = samples.get(match[1]!) ?? new Set<string>();
    labels.forEach((label) => known.add(label));
    samples.set(match[1]!, known);
  }
  return samples;
}

test("both nodes become ready, and every panel uses only metrics and labels that they have", async () => {
  const directory = temporaryDirectory("monitoring");
  const nodes = await startCluster(directory.path, "--dynamodb-port", "0");
  for (const node of nodes) while ((await get(node, "/ready")).status !== 200) await sleep(50);
  const client = await RedisClient.connect(nodes[0]!.redisPort);
  await client.send("SET", "a", "text", "PX", 1);
  await sleep(5);
  await client.send("GET", "a");
  await client.send("HSET", "h", "f", "v");
  await client.send("INCR", "h");
  await client.send("GET");
  const listTables = {
    method: "POST",
    headers: { "x-amz-target": "DynamoDB_20120810.ListTables" },
    body: "{}",
  };
  await (await fetch(`http://127.0.0.1:${nodes[0]!.ports["dynamodb"]}/`, listTables)).text();
  // The metrics about garbage collection appear only after a collection.
  let samples = new Map<string, Set<string>>();
  while (!samples.has("nodejs_gc_duration_seconds_sum")) {
    await Promise.all(Array.from({ length: 2000 }, (_, i) => client.send("SET", `k${i}`, "x".repeat(1000))));
    const texts = await Promise.all(nodes.map(async (node) => (await get(node, "/metrics")).text()));
    samples = samplesOf(texts.join("\n"));
  }
  const dashboard = JSON.parse(readFileSync(join(MONITORING, "grafana-dashboard.json"), "utf8")) as {
    readonly panels: readonly Panel[];
  };
  const panels = dashboard.panels.filter(({ type }) => type !== "row");
  expect(panels.length).toBeGreaterThan(30);
  const missing: string[] = [];
  for (const { title, targets = [] } of panels) {
    if (targets.length === 0) missing.push(`${title}: nothing`);
    for (const { expr, legendFormat } of targets) {
      const named = metricsOf(expr);
      if (named.size === 0) missing.push(`${title}: ${expr} names no metric`);
      for (const [metric, labels] of named) {
        const known = samples.get(metric);
        if (known === undefined) missing.push(`${title}: ${metric}`);
        else
          for (const label of labels) if (!known.has(label)) missing.push(`${title}: ${metric} by ${label}`);
      }
      for (const [, label] of legendFormat.matchAll(/\{\{([^}]+)\}\}/g)) {
        if (!expr.includes(label!)) missing.push(`${title}: legend ${label}`);
      }
    }
  }
  expect(missing).toEqual([]);
  await client.close();
  for (const node of nodes) expect((await node.stop()).code).toBe(0);
  directory.remove();
});

/** The values of a metric on a node, by shard. */
async function byShard(node: BasaltProcess, metric: string): Promise<number[]> {
  const text = await (await get(node, "/metrics")).text();
  return [...text.matchAll(new RegExp(`^${metric}\\{shard="\\d+"\\} (.*)$`, "gm"))].map(([, value]) =>
    Number(value),
  );
}

test("the alert rules use existing metrics, which show the leader and the progress of every shard", async () => {
  const directory = temporaryDirectory("alerts");
  const pem = (name: string): string => join(REPOSITORY, `test/support/certificates/${name}.pem`);
  const tls = ["--tls-cert", pem("node"), "--tls-key", pem("node-key"), "--tls-ca", pem("authority")];
  const [one, two] = (await startCluster(directory.path, "--shards", "2", ...tls)) as [
    BasaltProcess,
    BasaltProcess,
  ];
  const client = await RedisClient.connect(one.redisPort);
  await eventually(30_000, "the cluster takes no write", async () => {
    return (await client.send("MSET", "a", 1, "b", 2)) === "OK" || undefined;
  });
  await client.close();

  const { groups } = parse(readFileSync(join(MONITORING, "alerts.yml"), "utf8")) as {
    readonly groups: readonly { readonly rules: readonly { readonly expr: string }[] }[];
  };
  const used = groups.flatMap(({ rules }) => rules.flatMap(({ expr }) => [...metricsOf(expr)]));
  const samples = samplesOf(await (await get(one, "/metrics")).text());
  const missing = used.filter(
    ([name, labels]) => ![...labels].every((label) => samples.get(name)?.has(label)) || !samples.has(name),
  );
  // Prometheus itself makes `up`.
  expect(missing.map(([name]) => name)).toEqual(["up"]);

  // An idle cluster must not look as if it lagged.
  await eventually(20_000, "the nodes still differ in their progress", async () => {
    const [committed, ...others] = await Promise.all(
      [one, two].flatMap((node) => [
        byShard(node, "basalt_shard_commit_index"),
        byShard(node, "basalt_shard_applied_index"),
      ]),
    );
    return (
      (committed!.every((index) => index > 0) && others.every((each) => each.join() === committed!.join())) ||
      undefined
    );
  });
  await eventually(10_000, "some shard does not have exactly one leader", async () => {
    const [first, second] = await Promise.all(
      [one, two].map((node) => byShard(node, "basalt_shard_leading")),
    );
    return first!.map((leads, at) => leads + second![at]!).join() === "1,1" || undefined;
  });
  await two.kill();
  await eventually(10_000, "the node that is left still leads", async () => {
    return (await byShard(one, "basalt_shard_leading")).join() === "0,0" || undefined;
  });
  await one.kill();
  directory.remove();
});

test("a PromQL expression is split into its metrics and labels", () => {
  expect(
    metricsOf('sum by (le, command) (rate(a_bucket{instance=~"$i", code="x"}[5m])) / 1e6 - time()'),
  ).toEqual(new Map([["a_bucket", new Set(["le", "command", "code"])]]));
});

test("prometheus.yml scrapes the default port", () => {
  const text = readFileSync(join(MONITORING, "prometheus.yml"), "utf8");
  const { routerMetricsPort } = serverConfigWith();
  expect(text).toContain(`targets: ["127.0.0.1:${routerMetricsPort}"]`);
  expect(text).toContain("metrics_path: /metrics");
});
