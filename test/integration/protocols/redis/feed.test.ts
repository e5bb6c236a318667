// `basalt feed` and stock clients, on a real node with three shards.
import { join } from "node:path";
import { Redis } from "ioredis";
import { createClient } from "redis";
import { BACKUP, RESTORE } from "../../../../src/cli/backup/backup-commands";
import { FEED } from "../../../../src/cli/feeds/feed-command";
import { STATUS } from "../../../../src/cli/scaling/status";
import { eventually } from "../../../support/cluster/deadlines";
import { entriesOf } from "../../../sim/feeds/feed-replay";
import { lineOf } from "../../../sim/feeds/feed-cluster";
import { runnerOf } from "../../../unit/cli/runner";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { freePorts } from "../../../support/processes/free-ports";

const STREAM = "basalt:feed:users";
const LIMIT_MS = 30_000;
const directory = temporaryDirectory("feed");
const running: Node[] = [];
const ports = new Map<string, number>();

interface Node {
  readonly process: BasaltProcess;
  readonly redis: Redis;
  /** Runs the command line. */
  readonly run: typeof basalt;
}

const COMMANDS = { backup: BACKUP, feed: FEED, restore: RESTORE, status: STATUS };

/** Resolves with the exit code, a space, and all output. */
async function basalt(name: keyof typeof COMMANDS, ...words: readonly string[]): Promise<string> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  const code = await runnerOf(name, COMMANDS[name])(words, { environment: {}, print, complain: print });
  return `${code} ${text}`;
}

async function start(name: string, shards: number): Promise<Node> {
  // A node needs a moment to note a new address, and a backup would ask at the old one.
  const port = ports.get(name) ?? (await freePorts(1))[0]!;
  ports.set(name, port);
  const flags = ["--grpc-port", String(port), "--shards", String(shards)];
  const process = await BasaltProcess.start({
    directory: join(directory.path, name),
    flags,
    metricsPort: "0",
  });
  const redis = new Redis(process.redisPort, "127.0.0.1");
  const node: Node = {
    process,
    redis,
    run: (command, ...words) => basalt(command, ...words, "--address", `127.0.0.1:${port}`),
  };
  running.push(node);
  return node;
}

async function killAll(): Promise<void> {
  for (const { process, redis } of running.splice(0)) {
    redis.disconnect();
    await process.kill();
  }
}

afterEach(killAll);
afterAll(() => directory.remove());

/** The next entries of the consumer group. */
async function consume({ redis }: Node, count: number): Promise<string[]> {
  const lines: string[] = [];
  while (lines.length < count) {
    const reply = await redis.xreadgroup("GROUP", "mailer", "one", "BLOCK", LIMIT_MS, "STREAMS", STREAM, ">");
    lines.push(...entriesOf((reply as unknown[][])[0]![1]).map(lineOf));
  }
  return lines;
}

test("stock clients consume a feed through a crash, and a restored backup begins with a gap", async () => {
  let node = await start("first", 3);
  expect(await node.run("feed", "create", "users", "--match", "user:*", "--values", "4kb")).toBe(
    `0 Changes of user:* now become entries of the stream ${STREAM}.\n`,
  );
  await node.redis.xgroup("CREATE", STREAM, "mailer", "0");
  const other = await createClient({ url: `redis://127.0.0.1:${node.process.redisPort}` }).connect();
  const waiting = other.xReadGroup("mailer", "two", { key: STREAM, id: ">" }, { BLOCK: 0 });
  await node.redis.set("order:1", "book");
  await node.redis.hset("user:7", "name", "Ada");
  const message = { key: "user:7", db: "0", event: "hset", type: "hash", value: '{"name":"Ada"}' };
  expect(await waiting).toMatchObject([{ name: STREAM, messages: [{ message }] }]);
  other.destroy();

  await node.redis.del("user:7");
  await killAll();
  node = await start("first", 3);
  await node.redis.flushall();
  expect(await consume(node, 2)).toEqual(["del 0 user:7 none", "flushall"]);
  expect(await node.run("feed", "list")).toMatch(/^0 name .*\nusers +user:\* .* 3 +0 .* current\n$/);

  const backup = join(directory.path, "backup");
  expect(await node.run("backup", backup)).toMatch(/^0 /);
  const restored = await start("restored", 2);
  expect(await restored.run("restore", backup)).toMatch(/^0 /);
  await restored.redis.set("user:8", "Grace");
  expect(await consume(restored, 2)).toEqual(["gap restored", "set 0 user:8 string Grace"]);
  expect(await restored.run("feed", "list")).toMatch(/^1 [^]*The feed users had a gap/);
});

test("the command line, health, metrics and the log tell of a feed that cannot deliver", async () => {
  const node = await start("second", 1);
  // The command line does not depend on the rights of the default user.
  await node.redis.acl("SETUSER", "default", "resetkeys", "~basalt:*");
  expect(await node.run("feed", "create", "users", "--match", "*")).toMatch(/^0 /);
  expect(await node.run("feed", "create", "users", "--match", "*")).toMatch(/^1 .*The feed exists already\./);
  await node.redis.set(STREAM, "mine");
  expect(await node.run("feed", "list")).toMatch(/^1 [^]*cannot write its stream/);
  await eventually(LIMIT_MS, "health does not tell of the feed", async () =>
    /^1 [^]*has a feed that cannot deliver/.test(await node.run("status")) ? true : undefined,
  );
  const metrics = await fetch(`http://127.0.0.1:${node.process.ports["routerMetrics"]}/metrics`);
  expect(await metrics.text()).toContain('basalt_feed_problem{feed="users"} 1');
  expect(node.process.output).toContain("a feed cannot deliver its changes");
  expect(await node.run("feed", "delete", "users")).toMatch(/^0 /);
  expect(await node.run("feed", "list")).toMatch(/^0 There is no feed/);
});
