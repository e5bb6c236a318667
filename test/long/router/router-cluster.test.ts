// The router's API on three nodes with three shards, directly and through `basalt router`, while keys move and nodes fail.
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { RouterClient } from "../../integration/protocols/http/router/router-client";
import { BasaltProcess } from "../../support/processes/basalt-process";

interface Setting {
  readonly cluster: ProcessCluster;
  readonly router: BasaltProcess;
  readonly routed: RouterClient;
  readonly direct: (node: number) => RouterClient;
}

/** Node n is in zone "zn". The router knows only node 1, and is in the zone of node 3. */
async function withRouter(run: (setting: Setting) => Promise<void>): Promise<void> {
  const ports = [await freePort(), await freePort(), await freePort()];
  const flagsOf = (node: number) => [
    "--router-port",
    String(ports[node - 1]),
    "--zone",
    `z${node}`,
    "--max-replica-lag",
    "3",
  ];
  await withCluster({ shards: 3, flagsOf }, async (cluster) => {
    const router = await BasaltProcess.startRouter("--cluster", `127.0.0.1:${ports[0]}`, "--zone", "z3");
    const routed = new RouterClient(router.ports["router"]!);
    try {
      await run({ cluster, router, routed, direct: (node) => new RouterClient(ports[node - 1]!) });
    } finally {
      expect((await router.stop()).code).toBe(0);
    }
  });
}

async function metricOf(router: BasaltProcess, name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${router.ports["routerMetrics"]}/metrics`)).text();
  return text
    .split("\n")
    .reduce((sum, line) => sum + (line.startsWith(name) ? Number(line.split(" ").at(-1)) : 0), 0);
}

/** Raises two counters together, again and again. A status must tell the truth about them. */
class Counter {
  done = 0;
  unknown = 0;
  /** The values that the counters may have. */
  private least = 0;
  private most = 0;

  constructor(
    private readonly client: RouterClient,
    private readonly keys: readonly string[],
  ) {}

  async step(): Promise<void> {
    const { client, keys } = this;
    const answer = await (keys.length === 1
      ? client.rows("INCR", keys)
      : client.transact(...keys.map((key) => ["INCR", key] as const)));
    if (typeof answer === "string") {
      expect(answer).toMatch(/^50[34] /);
      if (answer.startsWith("504")) [this.most, this.unknown] = [this.most + 1, this.unknown + 1];
      return;
    }
    const values = (answer as unknown[]).flat() as number[];
    expect(new Set(values).size).toBe(1);
    expect(values[0]).toBeGreaterThan(this.least);
    expect(values[0]).toBeLessThanOrEqual(this.most + 1);
    this.most = values[0]!;
    this.least = this.most;
    this.done++;
  }
}

test("each write takes effect once while a shard splits and nodes are killed", async () => {
  await withRouter(async ({ cluster, router, routed, direct }) => {
    const countersOf = (client: RouterClient, name: string): Counter[] =>
      Array.from(
        { length: 8 },
        (_, at) => new Counter(client, at % 2 ? [`${name}${at}`] : [`${name}${at}a`, `${name}${at}b`]),
      );
    const [throughRouter, atNode] = [countersOf(routed, "r"), countersOf(direct(3), "d")];
    const all = [...throughRouter, ...atNode];
    const state = { isRunning: true };
    const load = Promise.all(
      all.map(async (counter) => {
        while (state.isRunning) await counter.step();
      }),
    );
    const allGoOn = async (): Promise<void> => {
      const before = all.map(({ done }) => done);
      await eventually(20_000, "a client is stuck", () =>
        Promise.resolve(all.every(({ done }, at) => done > before[at]! + 20) || undefined),
      );
    };
    const faults = async (): Promise<void> => {
      expect(await cluster.administer("reshard", "split", "2")).toContain("is done");
      await allGoOn();
      expect(all.map(({ unknown }) => unknown)).toEqual(all.map(() => 0));
      for (const node of [1, 2]) {
        await cluster.kill(node);
        await allGoOn();
        await cluster.start(node);
        await cluster.caughtUp(node);
      }
    };
    await Promise.all([
      load,
      faults().finally(() => {
        state.isRunning = false;
      }),
    ]);
    // A node that lives finds out what became of its requests. The router cannot.
    expect(atNode.map(({ unknown }) => unknown)).toEqual(atNode.map(() => 0));
    for (const { unknown } of throughRouter) expect(unknown).toBeLessThanOrEqual(2);
    expect(await metricOf(router, "basalt_router_catalog_version")).toBe(
      (await direct(3).call("/v1/routes"))["version"],
    );
    expect(await metricOf(router, 'basalt_router_requests_total{shard="2"')).toBeGreaterThan(0);
  });
});

test("a replica answers eventual reads without a leader, until it lags too much", async () => {
  await withRouter(async ({ cluster, routed, direct }) => {
    await cluster.balanced();
    let key = "k";
    while ((await routed.call(`/v1/shard-for-key?key=${key}`))["leader"] === "3") key += "k";
    await routed.rows("SET", [key, "v"]);
    await sleep(2500);
    cluster.pause(1);
    cluster.pause(2);
    const read = async (client: RouterClient, consistency: string): Promise<unknown> => {
      const { rows, status } = await client.execute("GET", [key], {
        consistency,
        options: { timeout_ms: 300 },
      });
      return rows ?? status;
    };
    expect([await read(direct(3), "eventual"), await read(routed, "eventual")]).toEqual([["v"], ["v"]]);
    expect(await read(direct(3), "strong")).toBe(503);
    await sleep(3000);
    expect(await read(direct(3), "eventual")).toBe(503);
    cluster.resume(1);
    cluster.resume(2);
    await cluster.serves();
    expect(await routed.rows("GET", [key])).toEqual(["v"]);
  });
});
