// The client library, and the files of the console, against one real node with three shards and a password.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Client, saga } from "../../../src/client/index";
import type { ClientOptions, Fetch, SagaContext, SagaDefinition } from "../../../src/client/index";
import { eventually, pause } from "../../support/cluster/deadlines";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

const PASSWORD = "sesame: ü";
const directory = temporaryDirectory("client");
let node: BasaltProcess;
let client: Client;

const managerAddress = (): string => `http://127.0.0.1:${node.ports["manager"]}`;

function connect(options: ClientOptions = {}): Client {
  return new Client({ routers: `127.0.0.1:${node.ports["router"]}`, password: PASSWORD, ...options });
}

beforeAll(async () => {
  const flags = ["--shards", "3", "--router-port", "0", "--manager-port", "0", "--requirepass", PASSWORD];
  node = await BasaltProcess.start({ directory: directory.path, flags });
  client = connect();
});

afterAll(async () => {
  await node.kill();
  directory.remove();
});

describe("queries", () => {
  test("text, numbers and bytes arrive unchanged, with either consistency", async () => {
    const key = "user:1 &ü+";
    await client.query("HSET $1 name $2", [
      key,
      "Ada",
      "year",
      1815,
      "raw",
      Buffer.from([0, 255, 1]).subarray(1),
    ]);
    const { shard_id } = await client.getShardForKey(key);
    expect(await client.getShardForKey(Buffer.from(key))).toMatchObject({ shard_id, leader: "1" });
    const expected = { shard_id, rows: ["Ada", "1815", { base64: "/wE=" }], row_count: 3 };
    expect(await client.queryStrong("HMGET $1 name year raw", [key])).toMatchObject(expected);
    expect(await client.queryEventual("HMGET $1 name year raw", [key])).toMatchObject(expected);
    expect((await client.query("EXISTS", [key], { database: 1 })).rows).toEqual([0]);
  });

  test("a transaction runs all its queries or none", async () => {
    const count = [..."abc"].map((key) => ({ query: "INCR", params: [key] }));
    const results = await client.transaction(count);
    expect(results.map(({ rows }) => rows)).toEqual([[1], [1], [1]]);
    expect(new Set(results.map(({ shard_id }) => shard_id)).size).toBeGreaterThan(1);
    await expect(client.transaction([...count, { query: "LPOP a" }])).rejects.toMatchObject({
      status: 400,
      outcome: "notRun",
    });
    expect((await client.query("MGET a b c")).rows).toEqual(["1", "1", "1"]);
  });

  test("a script that fails is not reported as if nothing had run", async () => {
    const script = "redis.call('set', KEYS[1], 'x') return redis.call('incr', KEYS[1])";
    await expect(client.query("EVAL", [script, 1, "half"])).rejects.toMatchObject({ outcome: "unknown" });
    expect((await client.query("GET half")).rows).toEqual(["x"]);
  });

  test("a wrong password is refused", async () => {
    await expect(connect({ password: "wrong" }).query("PING")).rejects.toMatchObject({ status: 401 });
  });
});

describe("the manager", () => {
  test("a token is replaced when the keys that sign it are revoked", async () => {
    const managed = connect({ managers: managerAddress() });
    expect((await managed.query("PING")).rows).toEqual(["PONG"]);
    await managed.manager.rotateTokenKeys(true);
    expect((await managed.query("PING")).rows).toEqual(["PONG"]);
  });

  test("every call of its description has a method that the server understands", async () => {
    const called = new Set<string>();
    const recording: Fetch = (url, init) => {
      called.add(
        `${init.method} ${new URL(url).pathname.replace(/\/(\d+|a%2Fb|[A-Z0-9]{9,})(?=\/|$)/, "/{}")}`,
      );
      return fetch(url, init);
    };
    const { manager } = connect({ managers: managerAddress(), fetch: recording });
    const conflicts = (call: Promise<unknown>) =>
      expect(call).rejects.toMatchObject({ status: 409, outcome: "notRun" });

    // A node takes no jobs in its first moments.
    const split = await eventually(5000, "no job is taken", () =>
      manager.splitShard({ source_shard_id: "2" }).catch(() => undefined),
    );
    await manager.pauseJob(split.id);
    await manager.resumeJob(split.id);
    expect(await manager.waitForJob(split.id)).toMatchObject({ status: "completed", target_shards: ["4"] });
    await conflicts(manager.cancelJob(split.id));
    await manager.waitForJob((await manager.rollbackJob(split.id)).id);
    await manager.waitForJob((await manager.mergeShards({ source_shard_ids: ["2", "3"] })).id);
    await conflicts(manager.deleteShard("2"));
    await conflicts(manager.drainNode("1"));
    expect(await manager.undrainNode("1")).toMatchObject({ drain: "none" });
    expect(await manager.createShard({ name: "spare" })).toMatchObject({ name: "spare" });
    expect(await manager.promoteReplica("2", "1")).toMatchObject({ leader: "1" });
    expect(await manager.setShardStatus("2", "active")).toMatchObject({ status: "active" });
    for (const enabled of [false, true]) {
      expect(await manager.setFailover(enabled)).toMatchObject({ enabled });
      expect(await manager.setBalancer(enabled)).toMatchObject({ enabled });
    }
    await expect(manager.pinLeaders({ zone: "moon" })).rejects.toMatchObject({ status: 404 });
    const { leader_zone: zone, leaders } = await manager.unpinLeaders();
    expect([zone, leaders[0]?.shards[0]]).toEqual([null, "1"]);
    await manager.createUser({ username: "a/b", password: "p", roles: ["viewer"] });
    expect(await manager.updateUser("a/b", { roles: ["operator"] })).toMatchObject({ roles: ["operator"] });
    await manager.deleteAccessKey((await manager.createAccessKey("a/b")).id);
    await manager.deleteUser("a/b");
    await manager.rotateTokenKeys();
    expect(await manager.resetTime()).toEqual({ shards: [] });
    expect(await manager.audit({ action: "user.create", since: new Date(0) })).toMatchObject([
      { resource_id: "a/b" },
    ]);
    await Promise.all([manager.getShard("1"), manager.traffic(10)]);
    await expect(manager.closeClient("1", { id: "1", address: "gone" })).rejects.toMatchObject({
      status: 404,
    });
    const reads = [
      "slowCommands",
      "listClients",
      "hotKeys",
      "largestKeys",
      "searchLargestKeys",
      "getArchive",
      "getStandby",
      "listFeeds",

      "whoAmI",
      "health",
      "catalog",
      "events",
      "shardMetrics",
      "balancer",
      "failoverStatus",
      "failoverHistory",
      "listShards",
      "listJobs",
      "listNodes",
      "listUsers",
      "listAccessKeys",
    ] as const;
    await Promise.all(reads.map((name) => manager[name]()));

    const { paths } = (await (await fetch(`${managerAddress()}/openapi.json`)).json()) as {
      paths: Record<string, object>;
    };
    const described = Object.entries(paths).flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replace(/\{\w+\}/, "{}")}`),
    );
    expect([...called].sort()).toEqual(described.filter((call) => call.includes("/api/")).sort());
  });
});

test("the console is served compressed, within its budget, and under a strict policy", async () => {
  let bytes = 0;
  for (const name of ["", ...readdirSync(join(REPOSITORY, "build", "console"))]) {
    const { status, headers } = await fetch(`${managerAddress()}/${name}`, { method: "HEAD" });
    expect([status, headers.get("content-encoding")]).toEqual([200, "gzip"]);
    expect(headers.get("content-security-policy")).toMatch(/^default-src 'none'; script-src 'self';/);
    const again = await fetch(`${managerAddress()}/${name}`, {
      headers: { "if-none-match": headers.get("etag")! },
    });
    expect(again.status).toBe(304);
    bytes += Number(headers.get("content-length"));
  }
  expect(bytes).toBeLessThan(150_000);
  const plain = await fetch(managerAddress(), { headers: { "accept-encoding": "gzip;q=0" } });
  expect([plain.headers.get("content-encoding"), await plain.text()]).toEqual([
    null,
    expect.stringContaining("<title>Basalt"),
  ]);
  expect((await fetch(`${managerAddress()}/..%2Fsrc%2Fcli%2Fmain.js`)).status).toBe(404);
});

describe("sagas", () => {
  type Act = (context: SagaContext<string>) => unknown;
  let log: string[];
  beforeEach(() => {
    log = [];
  });

  /** Steps a, b and c. `acts` has further work for "b", "undo b" and so on. */
  function trip(
    acts: Record<string, Act> = {},
    options: Partial<SagaDefinition<string>> = {},
    through = client,
  ) {
    const logged =
      (name: string): Act =>
      async (context) => {
        log.push(name);
        return (await acts[name]?.(context)) ?? `${name} of ${context.input}`;
      };
    const steps = [..."abc"].map((name) => ({ name, run: logged(name), compensate: logged(`undo ${name}`) }));
    return saga(through, { name: "trip", steps, ...options });
  }

  const fail: Act = () => Promise.reject(new Error("sold out"));

  /** Runs until step b. Then its runner is cut off from the cluster, until `wake` lets the step return. */
  async function stranded(id: string) {
    let [isCut, wake] = [false, (): void => {}];
    let context: SagaContext<string> | undefined;
    const cutOff: Fetch = (url, init) => (isCut ? Promise.reject(new Error("cut off")) : fetch(url, init));
    const b: Act = (given) => {
      [isCut, context] = [true, given];
      return new Promise<void>((resolve) => {
        wake = resolve;
      });
    };
    const run = trip({ b }, { leaseMs: 500 }, connect({ fetch: cutOff })).run(id, "Ada");
    await eventually(5000, "the runner has not given up", () => context?.signal.aborted || undefined);
    await eventually(
      5000,
      "the lease has not expired",
      async () => (await client.query("EXISTS", [`saga-lease:{trip:${id}}`])).rows[0] === 0 || undefined,
    );
    const awaken = (): Promise<unknown> => {
      isCut = false;
      wake();
      return run;
    };
    return { context: context!, awaken };
  }

  test("a saga runs once, and is remembered in its documented format", async () => {
    const results = { a: "a of Ada", b: "after a of Ada", c: "c of Ada" };
    const definition = trip({ b: ({ results }) => `after ${String(results["a"])}` });
    expect(await definition.state("once")).toBeUndefined();
    for (const input of ["Ada", "Bob"])
      expect(await definition.run("once", input)).toEqual({ id: "once", status: "completed", results });
    expect(log).toEqual(["a", "b", "c"]);
    expect((await client.query("HGET saga:{trip:once} record")).rows).toEqual([
      `{"format":1,"status":"completed","steps":["a","b","c"],"input":"Ada","results":${JSON.stringify(results)},"position":3}`,
    ]);
    expect((await client.query("TTL saga:{trip:once}")).rows[0]).toBeGreaterThan(600_000);
  });

  test("a failed step undoes the earlier ones, and itself if its outcome is unknown", async () => {
    expect(await trip({ c: fail }).run("failed", "Ada")).toMatchObject({
      status: "compensated",
      error: "sold out",
    });
    expect(log.splice(0)).toEqual(["a", "b", "c", "undo b", "undo a"]);
    await trip({ b: () => Promise.reject(Object.assign(new Error("lost"), { outcome: "unknown" })) }).run(
      "unknown",
      "Ada",
    );
    expect(log).toEqual(["a", "b", "undo b", "undo a"]);
  });

  test("a compensation that fails is repeated by recover", async () => {
    const broken = trip({ c: fail, "undo a": fail });
    await expect(broken.run("twice", "Ada")).rejects.toThrow("sold out");
    expect(await broken.recover()).toMatchObject({ ended: [], failed: [{ id: "twice" }] });
    expect(await trip({}, { steps: [] }).recover()).toMatchObject({
      failed: [{ error: { code: "SAGA_CHANGED" } }],
    });
    expect(await trip().recover()).toMatchObject({
      ended: [{ id: "twice", status: "compensated" }],
      failed: [],
    });
    expect(log).toEqual(["a", "b", "c", "undo b", "undo a", "undo a", "undo a"]);
  });

  test("one of many runners gets a saga, and keeps it through a step that outlasts the lease", async () => {
    let other: unknown;
    const b: Act = async () => {
      await pause(5000);
      other = await trip().recover();
    };
    const runs = await Promise.allSettled(
      [1, 2, 3, 4].map(() => trip({ b }, { leaseMs: 4500 }).run("contested", "Ada")),
    );
    const ends = runs.map((run) =>
      run.status === "fulfilled" ? run.value.status : (run.reason as { code: string }).code,
    );
    expect(ends.sort()).toEqual(["SAGA_BUSY", "SAGA_BUSY", "SAGA_BUSY", "completed"]);
    expect([log, other]).toEqual([["a", "b", "c"], { ended: [], failed: [] }]);
  });

  test("another runner resumes with the same idempotency key and a higher fence", async () => {
    const { context, awaken } = await stranded("resumed");
    const b: Act = ({ idempotencyKey, fence }) => [idempotencyKey, fence];
    const { ended } = await trip({ b }).recover();
    expect(ended).toMatchObject([
      { status: "completed", results: { b: [context.idempotencyKey, context.fence + 1] } },
    ]);
    await expect(awaken()).rejects.toMatchObject({ code: "SAGA_LEASE_LOST" });
    expect([log, await trip().state("resumed")]).toEqual([["a", "b", "b", "c"], ended[0]]);
  });

  test("or it compensates, the interrupted step included", async () => {
    const { awaken } = await stranded("undone");
    expect(await trip({}, { afterCrash: "compensate" }).run("undone", "Ada")).toMatchObject({
      status: "compensated",
    });
    await expect(awaken()).rejects.toMatchObject({ code: "SAGA_LEASE_LOST" });
    expect(log).toEqual(["a", "b", "undo b", "undo a"]);
  });

  test("a runner that still trusts a lost lease cannot overwrite its successor", async () => {
    const b: Act = async () => {
      await client.query("DEL saga-lease:{trip:fenced}");
      await trip({ b: () => "second" }).run("fenced", "Ada");
    };
    await expect(trip({ b }).run("fenced", "Ada")).rejects.toMatchObject({ code: "SAGA_LEASE_LOST" });
    expect(await trip().state("fenced")).toMatchObject({ status: "completed", results: { b: "second" } });
    expect(log).toEqual(["a", "b", "b", "c"]);
  });

  test("a saga survives the loss of every other reply", async () => {
    let requests = 0;
    const lossy: Fetch = async (url, init) => {
      const response = await fetch(url, init);
      if (url.endsWith("/execute") && requests++ % 2 === 0) throw new Error("lost");
      return response;
    };
    const definition = trip({}, { afterCrash: "compensate" }, connect({ fetch: lossy }));
    expect(await definition.run("lossy", "Ada")).toMatchObject({ status: "completed" });
    expect([log, requests]).toEqual([["a", "b", "c"], 10]);
  });

  test("an abort leaves the saga for the next runner", async () => {
    const controller = new AbortController();
    const run = trip({ b: () => controller.abort() }).run("aborted", "Ada", { signal: controller.signal });
    await expect(run).rejects.toMatchObject({ name: "AbortError" });
    expect(await trip().run("aborted", "Ada")).toMatchObject({ status: "completed" });
    expect(log).toEqual(["a", "b", "b", "c"]);
  });
});
