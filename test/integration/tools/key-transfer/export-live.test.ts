// `basalt export redis://…` from a real Basalt to the machine's redis-server.
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../../../support/cluster/deadlines";
import { freePort } from "../../../support/processes/free-ports";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RedisClient } from "../../../support/processes/redis-client";
import { TargetServer, send } from "../../../support/processes/target-server";
import { DATA } from "../../../support/processes/transfer-data";
import { ExportRun } from "../../../support/processes/transfer-run";

const DEBUG = ["--enable-debug-command", "yes"];
const SUCCESS = [0, expect.stringContaining("The target has everything")];
const withRedis = spawnSync("redis-server", ["--version"]).status === 0 ? describe : describe.skip;

let directory: ReturnType<typeof temporaryDirectory>;
let basalt: BasaltProcess;
let port: number;
const targets: TargetServer[] = [];
const followers: ExportRun[] = [];

async function startBasalt(): Promise<void> {
  basalt = await BasaltProcess.start({
    directory: join(directory.path, "data"),
    redisPort: String(port),
    flags: ["--shards", "2"],
  });
}

async function startTarget(...flags: string[]): Promise<TargetServer> {
  targets.push(await TargetServer.start([...DEBUG, ...flags]));
  return targets.at(-1)!;
}

const exported = (...words: string[]): Promise<[number, string]> => new ExportRun(port, ...words).outcome();
const failure = (text: string): unknown => [1, expect.stringContaining(text)];

async function shows(target: TargetServer, text: string, ...commands: string[]): Promise<void> {
  for (
    const endMs = Date.now() + 30_000;
    !(await send(target.port, ...commands)).includes(text);
    await sleep(20)
  ) {
    if (Date.now() > endMs) throw new Error(`${commands.join(", ")} does not show ${text}`);
  }
}

async function following(target: TargetServer, ...words: string[]): Promise<ExportRun> {
  const run = new ExportRun(port, target.url, "--follow", ...words);
  followers.push(run);
  await run.says("is up to date");
  return run;
}

function ended(run: ExportRun): Promise<[number, string]> {
  run.interrupt();
  return run.outcome();
}

beforeAll(async () => {
  [directory, port] = [temporaryDirectory("export"), await freePort()];
  await startBasalt();
});
beforeEach(() => send(port, "FLUSHALL", "FUNCTION FLUSH"));
afterEach(async () => {
  await Promise.all(followers.splice(0).map(ended));
  await Promise.all(targets.splice(0).map((target) => target.stop()));
});
afterAll(async () => {
  await basalt.kill();
  directory.remove();
});

withRedis("a single copy", () => {
  test("warns once if streams lose the ids of their producers", async () => {
    // A stream that is stored page by page loses them in any version of Redis.
    const target = await startTarget("--client-query-buffer-limit", "1mb");
    const fill = (key: string, ...options: string[]): string[][] =>
      Array.from({ length: 30 }, () => [
        "XADD",
        key,
        ...options,
        "*",
        "a",
        randomBytes(30_000).toString("base64"),
      ]);
    const warnings = async (): Promise<unknown> => {
      const outcome = await exported(target.url, "--replace-all", "yes");
      expect(outcome).toEqual(SUCCESS);
      return outcome[1].match(/Warning: .*producers/g);
    };
    await send(port, ...fill("plain"), "XGROUP CREATE plain g 0", "XCFGSET plain IDMP-MAXSIZE 100");
    expect(await warnings()).toBeNull();
    await send(port, ...fill("one", "IDMPAUTO", "p"), ...fill("two", "IDMPAUTO", "p"));
    expect(await warnings()).toEqual([expect.stringMatching(/"(one|two)" in database 0/)]);
  });

  test("has the same digest as a Redis that has run the commands, also where values are stored page by page", async () => {
    const large = [
      ["SETRANGE", "long text", "999000", "end"],
      ["XADD", "log", "1-1", "a", "b"],
      ...Array.from({ length: 40 }, (_, at) => {
        const noise = Array.from({ length: 4000 }, (__, n) =>
          Math.sin(at * 4000 + n)
            .toString(36)
            .slice(3, 10),
        ).join("");
        return [
          ["RPUSH", "long list", noise],
          ["XADD", "log", `2-${at}`, "a", noise],
          ["SETRANGE", "long text", String(at * 24_000), noise],
        ];
      }).flat(),
      ["XGROUP", "CREATE", "log", "readers", "0"],
      ["XREADGROUP", "GROUP", "readers", "one", "COUNT", "2", "STREAMS", "log", ">"],
    ];
    const [reference, target] = [
      await startTarget(),
      await startTarget("--client-query-buffer-limit", "1mb"),
    ];
    for (const each of [port, reference.port]) await send(each, ...DATA, ...large);
    expect(await exported(target.url)).toEqual(SUCCESS);
    expect(await send(target.port, "DEBUG DIGEST")).toBe(await send(reference.port, "DEBUG DIGEST"));
    expect(await send(target.port, "INFO commandstats")).toMatch(
      /^(?=.*cmdstat_append)(?=.*cmdstat_rpush)(?=.*cmdstat_xclaim)/s,
    );
    expect(await send(target.port, "FCALL answer 0")).toBe("42");
    expect(await send(target.port, "PEXPIRETIME expiring")).toBe(await send(port, "PEXPIRETIME expiring"));

    await send(target.port, "HSET hash age 37", "SET stray 1");
    const [code, printed] = await exported(target.url, "--check");
    expect(code).toBe(1);
    expect(printed).toContain('"hash" in database 0: its value differs');
    expect(printed).toContain('"stray" in database 0: only the target has it');
  });

  test("deletes the target's data only if it is told to", async () => {
    const target = await startTarget();
    await send(target.port, "SELECT 5", "SET own 1");
    expect(await exported(target.url)).toEqual(failure("--replace-all yes"));
    expect(await send(target.port, "SELECT 5", "GET own")).toBe("1");
    expect(await exported(target.url, "--replace-all", "yes")).toEqual(SUCCESS);
    expect(await send(target.port, "INFO keyspace")).not.toContain("db");
  });

  test("refuses Basalt itself, a cluster and a replica as its target, and Redis as its source", async () => {
    await send(port, "SET kept 1");
    const cluster = await startTarget("--cluster-enabled", "yes", "--cluster-port", String(await freePort()));
    const replica = await startTarget("--replicaof", "127.0.0.1", String(cluster.port));
    expect(await exported(`redis://127.0.0.1:${port}`, "--replace-all", "yes")).toEqual(failure("is Basalt"));
    expect(await exported(cluster.url)).toEqual(failure("part of a Redis Cluster"));
    expect(await exported(replica.url)).toEqual(failure("READONLY"));
    expect(await new ExportRun(replica.port, `redis://127.0.0.1:${port}`).outcome()).toEqual(
      failure("is not Basalt"),
    );
    expect(await send(port, "GET kept")).toBe("1");
  });

  test("names each key that the target cannot hold, and copies the others", async () => {
    const target = await startTarget("--databases", "2", "--proto-max-bulk-len", "1mb");
    await send(
      port,
      "SET plain 1",
      "JSON.SET document $ {}",
      "BF.ADD filter a",
      "SET basalt:export x",
      "SETBIT bits 40000000 1",
    );
    await send(port, ["SADD", "set", "x".repeat(2_000_000)], "SELECT 7", "SET far 1");
    const [code, printed] = await exported(target.url);
    expect(code).toBe(1);
    for (const line of [
      '"document" in database 0: it is a JSON document',
      '"filter" in database 0: it is a filter',
      '"basalt:export" in database 0: the export keeps',
      '"bits" in database 0: ERR string exceeds',
      '"set" in database 0: an element has 2000000 bytes',
      '"far" in database 7: ERR DB index is out of range. Choose a free database',
    ])
      expect(printed).toContain(`Not stored: ${line}`);
    expect(printed).toContain("There are 6 differences");
    expect(await send(target.port, "KEYS *")).toMatch(/^[^,]*plain[^,]*$/);

    await send(port, "FLUSHDB");
    expect(await exported(target.url, "--replace-all", "yes", "--database-map", "7:1")).toEqual(SUCCESS);
    expect(await send(target.port, "SELECT 1", "GET far")).toBe("1");
  });

  test("fails if it leaves indexes or users out, unless the user accepts that", async () => {
    const target = await startTarget();
    await send(port, "FT.CREATE books SCHEMA title TEXT", "ACL SETUSER ada on");
    const refused = await exported(target.url, "--leave-out", "users");
    const accepted = await exported(target.url, "--leave-out", "indexes,users");
    await send(port, "FT.DROPINDEX books", "ACL DELUSER ada");
    expect(refused).toEqual(failure("give --leave-out indexes,users"));
    expect(accepted).toEqual(SUCCESS);
    expect(accepted[1]).toContain("Left out: the search indexes.\nLeft out: the users.");
  });

  test("fails if the target is full, or evicts", async () => {
    await send(port, ...Array.from({ length: 400 }, (_, at) => `SETRANGE key${at} 10000 x`));
    const target = await startTarget("--maxmemory", "3mb");
    expect(await exported(target.url)).toEqual(failure("OOM"));
    await send(target.port, "FLUSHALL", "CONFIG SET maxmemory-policy volatile-random");
    await send(port, ...Array.from({ length: 400 }, (_, at) => `EXPIRE key${at} 5000`));
    expect(await exported(target.url)).toEqual(failure("the target evicts keys"));
  });

  test("logs in at a target with TLS and a password", async () => {
    const [cert, key, secret] = ["cert.pem", "key.pem", "secret"].map((name) =>
      join(directory.path, name),
    ) as [string, string, string];
    const request =
      "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=target -addext subjectAltName=IP:127.0.0.1";
    expect(spawnSync("openssl", [...request.split(" "), "-keyout", key, "-out", cert]).status).toBe(0);
    writeFileSync(secret, "open sesame\n");
    const tlsPort = await freePort();
    const tls = [
      "--tls-port",
      String(tlsPort),
      "--tls-cert-file",
      cert,
      "--tls-key-file",
      key,
      "--tls-auth-clients",
      "no",
    ];
    const target = await startTarget(...tls, "--requirepass", "open sesame");
    await send(port, "SET secret 1");
    const words = [`rediss://127.0.0.1:${tlsPort}`, "--tls-ca", cert];
    expect(await exported(...words)).toEqual(failure("NOAUTH"));
    expect(await exported(...words, "--target-password-file", secret)).toEqual(SUCCESS);
    expect(await send(target.port, ["AUTH", "open sesame"], "GET secret")).toBe("1");
  });
});

withRedis("--follow", () => {
  const feeds = (): Promise<string> => send(port, "KEYS basalt:feed:*");
  const feedOf = (run: ExportRun): string => /export-\w+/.exec(run.printed)![0];

  test("copies changes, flushes, swaps and functions, and leaves neither its feed nor its marker", async () => {
    await send(port, ...DATA);
    const target = await startTarget();
    const run = await following(target);
    await send(
      port,
      "DEL text",
      "RENAME hash renamed",
      "PERSIST expiring",
      "XACK stream group 5-1",
      "MOVE numbers 3",
    );
    await shows(target, "1", "SELECT 3", "EXISTS numbers");
    expect((await exported(target.url, "--check"))[0]).toBe(0);
    await send(port, "SWAPDB 0 3", "SET swapped 1", "SELECT 3", "LPOP list");
    await shows(target, "ada", "SELECT 3", "HGET renamed name");
    await send(port, "FLUSHDB", "SET flushed 1", "FUNCTION DELETE library");
    await shows(target, "1", "GET flushed");
    // A value that the target cannot hold must not leave the earlier one behind.
    await send(port, "DEL flushed", "JSON.SET flushed $ 1");
    await run.says('Not stored: "flushed"');
    expect(await send(target.port, "EXISTS flushed")).toBe("0");
    await send(port, "FLUSHALL", "SET last 1");
    expect(await ended(run)).toEqual(SUCCESS);
    expect(await send(target.port, "INFO keyspace")).toMatch(/^# Keyspace\s+db0:keys=1,\S+\s*$/);
    expect(await send(target.port, "FUNCTION LIST")).not.toContain("library");
    expect(await feeds()).not.toContain("export");
  });

  test("copies a large key that changes all the time only now and then, and completely at the end", async () => {
    await send(port, "SETRANGE large 30000000 x");
    const target = await startTarget();
    const run = await following(target);
    for (let round = 1; round <= 5; round++) {
      await send(port, `SETRANGE large 0 ${round}`, `SET small ${round}`);
      await shows(target, String(round), "GET small");
    }
    expect(await send(target.port, "GETRANGE large 0 0")).toBe("\0");
    expect(await ended(run)).toEqual(SUCCESS);
    expect(await send(target.port, "GETRANGE large 0 0")).toBe("5");
  });

  test("goes on after a restart of Basalt, and of a target that has lost some or all of its data", async () => {
    await send(port, "MSET a 1 b 1");
    const target = await startTarget();
    const run = await following(target);
    await send(target.port, "SAVE");
    await send(port, "SET a 2", "DEL b");
    await shows(target, "0", "EXISTS b");
    await Promise.all([basalt.kill(), target.kill()]);
    await Promise.all([startBasalt(), target.start()]);
    await run.says("is up to date", 2);
    expect(await send(target.port, "MGET a b")).toBe(await send(port, "MGET a b"));
    expect(run.printed).not.toContain("copied again");

    await target.kill();
    target.forgetData();
    await target.start();
    await run.says("The target has lost its data. All keys are copied again.");
    expect(await ended(run)).toEqual(SUCCESS);
  });

  test("a second start takes over, and copies again if the feed has been trimmed", async () => {
    await send(port, "MSET a 1 b 1");
    const target = await startTarget();
    const first = await following(target);
    const second = await following(target);
    expect(await first.outcome()).toEqual(failure("Another export has taken the target over"));
    expect(second.printed).toContain(`Going on from the feed ${feedOf(first)}`);

    await send(target.port, "SAVE");
    await target.kill();
    await second.says("Trying again");
    await send(port, "DEL b", `FEED MARK ${feedOf(first)} drained`);
    while (!(await send(port, `XRANGE basalt:feed:${feedOf(first)} - +`)).includes("drained"))
      await sleep(20);
    await send(port, `XTRIM basalt:feed:${feedOf(first)} MAXLEN 0`);
    await target.start();
    await second.says("has trimmed changes");
    expect(await ended(second)).toEqual(SUCCESS);
    expect(await send(target.port, "EXISTS b")).toBe("0");
  });

  test("ends with success while writes are paused, and has the last write before the pause", async () => {
    const target = await startTarget();
    const run = await following(target);
    await send(port, "SET last 1", "CLIENT PAUSE 600000 WRITE");
    const outcome = await ended(run).finally(() => send(port, "CLIENT UNPAUSE"));
    expect(outcome).toEqual(SUCCESS);
    expect(await send(target.port, "GET last")).toBe("1");
    expect(await feeds()).not.toContain("export");
  });

  test("under a limit of the data, it warns, and removes the entries that it has copied", async () => {
    const target = await startTarget();
    await send(port, "CONFIG SET maxmemory 1gb");
    try {
      const run = await following(target);
      expect(run.printed).toContain("counts towards Basalt's --max-data");
      await send(port, ...Array<string>(500).fill("INCR views"));
      await shows(target, "500", "GET views");
      await eventually(
        30_000,
        "the feed keeps its entries",
        async () => (await send(port, `XLEN basalt:feed:${feedOf(run)}`)) === "1" || undefined,
      );
      await send(port, "INCR views", "CLIENT PAUSE 600000 WRITE");
      expect(await ended(run)).toEqual(SUCCESS);
      expect(run.printed).not.toContain("copied again");
    } finally {
      await send(port, "CLIENT UNPAUSE", "CONFIG SET maxmemory 0");
    }
  });

  test.each([
    ["COMMAND ACL", "cmd=hset"],
    ["COMMAND ACL CLIENT CONFIG DEBUG SYNC PSYNC REPLCONF TIME", "it has just run HSET"],
  ])("reconnects to a hosted target without %s, and notices another writer", async (forbidden, sign) => {
    const target = await startTarget(
      ...forbidden.split(" ").flatMap((name) => ["--rename-command", name, ""]),
    );
    const run = await following(target);
    await send(target.port, "SAVE");
    await target.kill();
    await send(port, "SET away 1");
    await target.start();
    await run.says("is up to date", 2);
    expect(await send(target.port, "GET away")).toBe("1");

    const writer = await RedisClient.connect(target.port);
    let isOver = false;
    const write = async (): Promise<void> => {
      for (; !isOver; await sleep(5)) await writer.send("HSET", "own", "f", "1");
    };
    const writing = write();
    const outcome = await exported(target.url, "--follow");
    isOver = true;
    await writing;
    await writer.close();
    expect(outcome).toEqual(failure(sign));
  });

  test("keeps the target's data if its feed is deleted, and names the feeds of others", async () => {
    await send(port, "SET a 1", "FEED CREATE mine MATCH user:*");
    const target = await startTarget();
    const run = await following(target);
    expect(run.printed).toContain('Left out: "basalt:feed:mine"');
    await send(port, `FEED DELETE ${feedOf(run)}`);
    expect(await run.outcome()).toEqual(failure("no longer has the feed"));
    expect(await exported(target.url, "--follow")).toEqual(failure("--replace-all yes"));
    expect(await send(target.port, "GET a")).toBe("1");
    const outcome = await ended(await following(target, "--replace-all", "yes"));
    await send(port, "FEED DELETE mine");
    expect(outcome).toEqual(failure("give --leave-out feeds"));
  });
});
