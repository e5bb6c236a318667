// Node 3 of a real cluster rehearses.
import { existsSync, readdirSync, statfsSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { ProcessCluster } from "../../../support/cluster/process-cluster";
import { listeningPorts } from "../../../support/processes/listening-ports";
import { RawConnection } from "../../../support/processes/raw-connection";

let cluster: ProcessCluster;
let flags: string[] = [];
let launcher: string[] = [];

const scratch = () => join(cluster.directoryOf(3), "rehearsal");
const until = (problem: string, isSo: () => boolean) =>
  eventually(100_000, problem, () => isSo() || undefined).catch((error: Error) => {
    throw new Error(`${error.message}. The log of node 3:\n${cluster.processOf(3).output}`);
  });
const untilLogged = (text: RegExp) =>
  until(`the log lacks ${text}`, () => text.test(cluster.processOf(3).output));
const untilBegun = () => until("there is no scratch node", () => existsSync(join(scratch(), "3", "data")));

async function restartWith(...given: string[]) {
  if (cluster.running.includes(3)) await cluster.kill(3);
  flags = given;
  await cluster.start(3);
}

beforeAll(async () => {
  cluster = await ProcessCluster.found({
    flagsOf: () => flags,
    places: { hostOf: () => "127.0.0.1", launcherOf: () => launcher },
  });
});
afterEach(() => {
  launcher = [];
});
afterAll(() => cluster.close());

test("a rehearsal ends, and leaves no key, statistic, file or socket", async () => {
  const other = await cluster.connect(1);
  const keys = await other.send("DBSIZE");
  await restartWith("--rehearse", "yes");
  await untilLogged(/rehears/);
  const { output, pid } = cluster.processOf(3);
  expect(output).toMatch(/"pipelines":[1-9].*the rehearsal is over/);
  expect(existsSync(scratch())).toBe(false);
  const descriptors = (of: number) => readdirSync(`/proc/${of}/fd`).length;
  await until("descriptors stay open", () => descriptors(pid) < descriptors(cluster.processOf(1).pid) + 10);
  const client = await cluster.connect(3);
  const info = await client.send("INFO", "everything");
  expect(info).toContain("total_connections_received:1\r\n");
  expect(info).not.toMatch(/cmdstat_[gs]et/);
  expect(await client.send("DBSIZE")).toBe(keys);
  await Promise.all([client.close(), other.close()]);
});

test("a node serves during its rehearsal, and a stop deletes the scratch nodes", async () => {
  await restartWith("--rehearse", "yes");
  await untilBegun();
  const client = await cluster.connect(3);
  expect(await client.send("SET", "key", "value")).toBe("OK");
  await client.close();
  await cluster.stop(3);
  expect(existsSync(scratch())).toBe(false);
  expect(cluster.logOf(3)).not.toContain("the rehearsal has failed");
});

test("the scratch nodes serve no client without their password", async () => {
  await restartWith("--rehearse", "yes");
  const { pid, ports } = cluster.processOf(3);
  await untilBegun();
  // Each scratch node has a port for Redis, and one for the other nodes.
  const others = () => listeningPorts(pid).filter((port) => !Object.values(ports).includes(port));
  await until("a scratch port is missing", () => others().length === 6);
  const replies = await Promise.all(
    others().map((port) => RawConnection.exchange(port, "DBSIZE\r\n", "\r\n")),
  );
  expect(replies.filter((reply) => reply.startsWith("-NOAUTH"))).toHaveLength(3);
  expect(replies.filter((reply) => reply.startsWith(":"))).toEqual([]);
  await cluster.stop(3);
});

test("busy clients interrupt a rehearsal, which begins again when they have left", async () => {
  await restartWith("--rehearse", "yes");
  await untilBegun();
  // These requests keep the node's thread busy, however many cores the machine has.
  const load = async (): Promise<void> => {
    const client = await cluster.connect(3);
    while (existsSync(scratch())) {
      const replies = await Promise.all(
        Array.from({ length: 100 }, () => client.send("COMMAND", "LIST", "FILTERBY", "PATTERN", "*etrang?")),
      );
      expect(new Set(replies.flat())).toEqual(new Set(["getrange", "setrange"]));
    }
    await client.close();
  };
  await Promise.all([load(), load(), load(), load()]);
  await untilBegun();
  expect(cluster.processOf(3).output).not.toMatch(/rehears/);
  await cluster.stop(3);
});

test("the start after a crash deletes them, and does not try again", async () => {
  await restartWith("--rehearse", "yes");
  await untilBegun();
  await restartWith("--rehearse", "yes");
  await untilLogged(/ended during a rehearsal/);
  expect(existsSync(scratch())).toBe(false);
  expect(cluster.surprises).toEqual([]);
});

test("a node with little memory says why it does not rehearse", async () => {
  await restartWith("--rehearse", "yes", "--memory", "64MiB");
  await untilLogged(/rehears/);
  expect(cluster.processOf(3).output).toContain('"lacking":"memory"');
});

test("a node with little disk space above its reserve says why it does not rehearse", async () => {
  const { bavail, bsize } = statfsSync(cluster.directoryOf(3));
  await restartWith("--rehearse", "yes", "--min-free-disk", String(bavail * bsize - 2 ** 30));
  await untilLogged(/rehears/);
  expect(cluster.processOf(3).output).toContain('"lacking":"disk space"');
  expect(existsSync(scratch())).toBe(false);
});

test("a node with few file descriptors says why it does not rehearse", async () => {
  launcher = ["prlimit", "--nofile=4095"];
  await restartWith("--rehearse", "yes");
  await untilLogged(/rehears/);
  expect(cluster.processOf(3).output).toContain('"lacking":"file descriptors"');
  expect(existsSync(scratch())).toBe(false);
});
