// Clients that do not read, at a leader and at a follower with little memory.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { encodeCommand } from "../../../../src/formats/resp/index";
import { eventually } from "../../../support/cluster/deadlines";
import { ProcessCluster } from "../../../support/cluster/process-cluster";
import { RawConnection } from "../../../support/processes/raw-connection";

const MIB = 1024 * 1024;
const [KEY, VALUE] = [`page:${"k".repeat(40)}`, "v".repeat(200)];
let cluster: ProcessCluster;
const nodes = { leader: 0, follower: 0 };

beforeAll(async () => {
  cluster = await ProcessCluster.found({ flags: ["--memory", "256MiB", "--router-port", "0"] });
  nodes.leader = await cluster.leader();
  nodes.follower = cluster.running.find((node) => node !== nodes.leader)!;
});

afterAll(() => cluster.close());

function expectPeaksWithinBudget() {
  for (const node of cluster.running) {
    const status = readFileSync(`/proc/${cluster.processIdOf(node)}/status`, "utf8");
    expect(Number(/VmHWM:\s+(\d+) kB/.exec(status)![1]) / 1024).toBeLessThan(256 + 150);
  }
}

const sent = (connection: RawConnection) =>
  eventually(60_000, "the node does not read", () => connection.unsentBytes === 0 || undefined);

/** Sends everything before it reads, as redis-py does. */
async function sendWhole(node: number, command: Buffer, count: number) {
  const connection = await RawConnection.open(cluster.processOf(node).redisPort);
  connection.stopReading();
  connection.send(Buffer.alloc(count * command.length, command));
  await sent(connection);
  connection.goOnReading();
  return connection;
}

describe.each(["leader", "follower"] as const)("at a %s", (role) => {
  test("300,000 GETs that are sent before any reply is read are all answered", async () => {
    const client = await cluster.connect(nodes[role]);
    await client.send("SET", KEY, VALUE);
    await client.close();
    const connection = await sendWhole(nodes[role], encodeCommand(["GET", KEY]), 300_000);
    const expected = `$200\r\n${VALUE}\r\n`.repeat(300_000);
    await connection.until((received) => received.length >= expected.length);
    expect(connection.received === expected).toBe(true);
    connection.close();
    expectPeaksWithinBudget();
  });

  test("of a pipeline beyond the limit, each command has run or has an error", async () => {
    const pair = [
      ["INCR", role],
      ["GETSET", `${role}:value`, "e".repeat(4000)],
    ].map((words) => encodeCommand(words));
    const pairs = (100 * MIB) >> 12;
    const connection = await sendWhole(nodes[role], Buffer.concat(pair), pairs);
    await connection.until(() => false);
    const lines = connection.received.trimEnd().split("\r\n");
    expect(lines.at(-1)).toMatch(/^-ERR this pipeline exceeds maxmemory-clients/);
    expect(lines.filter((line) => /^[-:$]/.test(line))).toHaveLength(2 * pairs);
    const counts = lines.filter((line) => line.startsWith(":"));
    const client = await cluster.connect(nodes[role]);
    expect(await client.send("GET", role)).toBe(String(counts.length));
    await client.close();
    expectPeaksWithinBudget();
  });

  test("a hundred subscribers that do not read stay within the budget", async () => {
    const port = cluster.processOf(nodes[role]).redisPort;
    const subscribers = await Promise.all(Array.from({ length: 100 }, () => RawConnection.open(port)));
    for (const subscriber of subscribers) {
      subscriber.send(`SUBSCRIBE ${role}\r\n`);
      await subscriber.until((received) => received.endsWith(":1\r\n"));
      subscriber.stopReading();
    }
    const client = await cluster.connect(nodes[role]);
    for (let message = 0; message < 2000; message++) await client.send("PUBLISH", role, "m".repeat(8000));
    expect(await client.send("INFO", "stats")).toMatch(/evicted_clients:(9\d|1\d\d)\r/);
    await client.close();
    for (const subscriber of subscribers) subscriber.close();
    expectPeaksWithinBudget();
  });
});

test("HTTP requests that never end stay within the budget of an idle node", async () => {
  await sleep(7000);
  const port = cluster.processOf(nodes.leader).ports["router"]!;
  const head = `POST /v1/execute HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: ${9 * MIB}\r\n\r\n`;
  const body = Buffer.alloc(8 * MIB, " ");
  const callers = [];
  for (let count = 0; count < 20; count++) {
    const caller = await RawConnection.open(port);
    callers.push(caller);
    caller.send(head);
    caller.send(body);
    await sent(caller);
  }
  expect(callers.filter(({ received }) => received === "").length).toBeLessThanOrEqual(10);
  expect(callers.map(({ received }) => received).join()).toContain("This port holds too many large requests");
  for (const caller of callers) caller.close();
  expectPeaksWithinBudget();
});
