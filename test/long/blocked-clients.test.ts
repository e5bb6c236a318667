// Ten thousand clients wait for data. They cost no CPU time and little memory, and get their elements in the order in which they
// came. If their node dies, elements go to clients of other nodes.
//
// The measured figures go to the report. BASALT_BLOCKED_CLIENTS sets the number of clients.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { reportLine } from "../../scripts/test-reporter/report-line";
import { eventually, within } from "../support/cluster/deadlines";
import { withCluster } from "../support/cluster/process-cluster";
import { BasaltProcess, temporaryDirectory } from "../support/processes/basalt-process";
import { RedisClient } from "../support/processes/redis-client";
import type { Reply } from "../../src/formats/resp/index";

const CLIENTS = Number(process.env["BASALT_BLOCKED_CLIENTS"] ?? 10_000);
const CONNECTING = 200;
const IDLE_MS = 10_000;
const SERVED_MS = 60_000;
/** Generous: an idle server needs less than 1 %. */
const HIGHEST_IDLE_SHARE = 0.05;
const HIGHEST_BYTES_A_CLIENT = 20_000;
const TICKS_A_SECOND = 100;

function report(line: string): void {
  process.stdout.write(`${line}\n`);
  reportLine(line);
}

function cpuSeconds(processId: number): number {
  const fields = readFileSync(`/proc/${processId}/stat`, "latin1")
    .replace(/^.*\) /, "")
    .split(" ");
  return (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND;
}

function residentBytes(processId: number): number {
  return Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${processId}/status`, "utf8"))?.[1]) * 1024;
}

/** The share of one processor that the process uses while nobody asks for anything. */
async function idleShare(processId: number): Promise<number> {
  const before = cpuSeconds(processId);
  await sleep(IDLE_MS);
  return (cpuSeconds(processId) - before) / (IDLE_MS / 1000);
}

async function connectAll(connect: () => Promise<RedisClient>, count: number): Promise<RedisClient[]> {
  const clients: RedisClient[] = [];
  while (clients.length < count) {
    const some = Array.from({ length: Math.min(CONNECTING, count - clients.length) }, connect);
    clients.push(...(await Promise.all(some)));
  }
  return clients;
}

function blocked(client: RedisClient, count: number): Promise<true> {
  return eventually(SERVED_MS, `not all of ${count} clients are blocked`, async () => {
    const info = String(await client.send("INFO", "clients"));
    return Number(/blocked_clients:(\d+)/.exec(info)?.[1]) === count ? true : undefined;
  });
}

test(`${CLIENTS} blocked clients cost nothing and are served in order`, async () => {
  const directory = temporaryDirectory("blocked");
  const flags = ["--max-clients", String(CLIENTS + 10)];
  const server = await BasaltProcess.start({ directory: directory.path, flags });
  try {
    const actor = await RedisClient.connect(server.redisPort);
    const alone = await idleShare(server.pid);
    const before = residentBytes(server.pid);
    const clients = await connectAll(() => RedisClient.connect(server.redisPort), CLIENTS);
    const connected = residentBytes(server.pid);

    // Each client waits for a key of its own.
    const own = clients.map((client, at) => client.send("BLPOP", `own:${at}`, 0));
    await blocked(actor, CLIENTS);
    const bytes = (residentBytes(server.pid) - before) / CLIENTS;
    const idle = await idleShare(server.pid);
    report(
      `blocked clients: ${CLIENTS} use ${(100 * idle).toFixed(1)} % of a processor (none: ${(100 * alone).toFixed(1)} %) and ` +
        `${(bytes / 1000).toFixed(1)} kB each, of which ${((connected - before) / CLIENTS / 1000).toFixed(1)} kB for the connection`,
    );
    await served("different keys", server, async () => {
      await Promise.all(
        own.map((_, at) => actor.send("RPUSH", `own:${CLIENTS - 1 - at}`, `element:${CLIENTS - 1 - at}`)),
      );
      expect(await Promise.all(own)).toEqual(own.map((_, at) => [`own:${at}`, `element:${at}`]));
    });

    // All clients wait for one key. The PING is answered after the server has read the BLPOP before it.
    const shared: Promise<Reply>[] = [];
    for (const client of clients) {
      shared.push(client.send("BLPOP", "shared", 0));
      await actor.send("PING");
    }
    await blocked(actor, CLIENTS);
    await served("the same key", server, async () => {
      await Promise.all(shared.map((_, at) => actor.send("RPUSH", "shared", `element:${at}`)));
      expect(await Promise.all(shared)).toEqual(shared.map((_, at) => ["shared", `element:${at}`]));
    });
    await blocked(actor, 0);

    await Promise.all([actor, ...clients].map((client) => client.close()));
    expect(idle - alone).toBeLessThan(HIGHEST_IDLE_SHARE);
    expect(bytes).toBeLessThan(HIGHEST_BYTES_A_CLIENT);
    expect((await server.stop()).code).toBe(0);
  } finally {
    await server.kill();
    directory.remove();
  }
});

async function served(name: string, server: BasaltProcess, push: () => Promise<void>): Promise<void> {
  const cpuBefore = cpuSeconds(server.pid);
  const beganMs = performance.now();
  await within(SERVED_MS, `not all clients of ${name} are served`, push());
  const us = ((cpuSeconds(server.pid) - cpuBefore) * 1e6) / CLIENTS;
  report(
    `blocked clients: ${CLIENTS} elements for ${name} took ${(performance.now() - beganMs).toFixed(0)} ms, ` +
      `${us.toFixed(0)} µs of CPU time each`,
  );
}

test("an element that is pushed two seconds after the death of a node reaches a client of another node", async () => {
  const flags = ["--max-clients", String(CLIENTS + 10)];
  await withCluster({ flags }, async (cluster) => {
    const leader = await cluster.leader();
    const [dying, living] = cluster.running.filter((node) => node !== leader) as [number, number];
    const actor = await cluster.connect(leader);
    // The clients of the dying node come first, so the next elements would be theirs.
    const lost = await connectAll(() => cluster.connect(dying), CLIENTS / 2);
    const waits = lost.map((client) => client.send("BLPOP", "queue", 0).catch(() => "lost"));
    await blocked(await cluster.connect(dying), lost.length);
    const patient = await connectAll(() => cluster.connect(living), CLIENTS / 2);
    const replies = patient.map((client) => client.send("BLPOP", "queue", 0));
    await blocked(await cluster.connect(living), patient.length);

    await cluster.kill(dying);
    expect(new Set(await Promise.all(waits))).toEqual(new Set(["lost"]));
    await sleep(2000);
    const beganMs = performance.now();
    await actor.send("RPUSH", "queue", "first");
    expect(await within(SERVED_MS, "no client got the element", Promise.race(replies))).toEqual([
      "queue",
      "first",
    ]);
    report(
      `blocked clients: ${(performance.now() - beganMs).toFixed(0)} ms after the push, a client of another node has the element`,
    );
    await Promise.all(replies.slice(1).map((_, at) => actor.send("RPUSH", "queue", `element:${at}`)));
    const taken = (await within(SERVED_MS, "not all clients are served", Promise.all(replies))).map(String);
    expect(taken.filter((reply) => !reply.startsWith("queue,"))).toEqual([]);
    expect(new Set(taken).size).toBe(patient.length);
    await Promise.all([actor, ...patient].map((client) => client.close()));
  });
});
