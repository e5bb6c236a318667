// Power cuts, failed syncs, frozen and full disks, and flipped bytes.
import { existsSync } from "node:fs";
import { eventually, pause } from "../../support/cluster/deadlines";
import { FILE_KINDS, flipByte, largestFile } from "../../support/processes/flipped-bytes";
import type { FileKind } from "../../support/processes/flipped-bytes";
import { ofNode } from "./fault";
import type { Fault, FaultKind, Stage } from "./fault";

/** Longer than the pause of the background check. */
const FOUND_MS = 20_000;
const REPAIR_MS = 180_000;
/** A node whose write has failed ends within this time. */
const EXIT_MS = 2000;
const LAST_WRITES = 12;
const LARGE_VALUE_BYTES = 500_000;

async function losePower({ cluster, machines, load, node }: Stage, nodes: readonly number[]): Promise<void> {
  // The writes that were acknowledged last are in the greatest danger.
  await load.writeOnce(await cluster.connect(node), LAST_WRITES);
  // A machine without power closes no connection: the others only notice its silence.
  if (nodes.length === 1) machines.networks?.isolate(nodes[0]!);
  await Promise.all(nodes.map((each) => cluster.kill(each)));
  await Promise.all(nodes.map((each) => machines.loopDiskOf(each).cutPower()));
}

async function boot({ cluster, machines }: Stage, nodes: readonly number[]): Promise<void> {
  await Promise.all(nodes.map((node) => machines.loopDiskOf(node).reboot()));
  machines.networks?.heal();
  await Promise.all(nodes.map((node) => cluster.start(node)));
}

function kind(title: string, needs: "loopDevices" | "mounts", variants: readonly Fault[]): FaultKind {
  return { title, layer: "disk", needs, variants };
}

export const POWER = kind("power cut", "loopDevices", [
  ofNode("loses power, and all that it has not synced", async (stage) => {
    await losePower(stage, [stage.node]);
    await stage.endure();
    await boot(stage, [stage.node]);
  }),
]);

export const BLACKOUT = kind("blackout", "loopDevices", [
  {
    text: () => "all nodes lose power at once",
    victims: "all",
    async inflict(stage) {
      const nodes = stage.cluster.running;
      await losePower(stage, nodes);
      await boot(stage, nodes);
    },
  },
  {
    text: ({ node }) => `all nodes lose power, and node ${node} returns late`,
    victims: "all",
    async inflict(stage) {
      await losePower(stage, stage.cluster.running);
      await boot(stage, [stage.peer, stage.third]);
      await stage.endure();
      await boot(stage, [stage.node]);
    },
  },
]);

/** The log reuses its files, which need no new blocks. Large values use them up. Returns false if the node still runs. */
async function writeUntilExit({ cluster, node, peer, random }: Stage): Promise<boolean> {
  const client = await cluster.connect(peer);
  const value = random.bytes(LARGE_VALUE_BYTES / 2).toString("hex");
  for (const endMs = performance.now() + FOUND_MS; performance.now() < endMs; await pause(20)) {
    if (await cluster.excuseFailure(node)) break;
    await client.send("SET", "ballast", value);
  }
  await client.close();
  return !cluster.running.includes(node);
}

async function failSync(stage: Stage): Promise<void> {
  const { cluster, machines, node, endure, mayExit, note } = stage;
  const disk = machines.loopDiskOf(node);
  await mayExit(async () => {
    await disk.exhaustPool();
    const hasExited = await writeUntilExit(stage);
    note(hasExited ? "it exited, as it must" : "it needed no new block");
    await endure();
    await disk.restorePool();
    if (!hasExited) await pause(EXIT_MS);
  });
  if (!cluster.running.includes(node)) await cluster.start(node);
}

export const SYNC = kind("failed sync", "loopDevices", [
  ofNode("has a sync fail", failSync),
  // The page cache still shows the bytes that the disk has refused. Only a reboot reveals whether the node has relied on them.
  ofNode("has a sync fail, restarts, and then loses power", async (stage) => {
    await failSync(stage);
    await stage.cluster.caughtUp(stage.node);
    await losePower(stage, [stage.node]);
    await boot(stage, [stage.node]);
  }),
]);

async function freeze({ cluster, machines, node, endure }: Stage, isKilled: boolean): Promise<void> {
  const disk = machines.loopDiskOf(node);
  await disk.freeze();
  await endure();
  // The process cannot end before the thaw.
  await Promise.all([isKilled && cluster.kill(node), pause(isKilled ? 2000 : 0).then(() => disk.thaw())]);
  if (isKilled) await cluster.start(node);
}

export const FREEZE = kind("frozen disk", "loopDevices", [
  ofNode("has its file system frozen", (stage) => freeze(stage, false)),
  ofNode("has its file system frozen, then gets SIGKILL", (stage) => freeze(stage, true)),
]);

async function fill(stage: Stage, startsFull: boolean): Promise<void> {
  const { cluster, machines, node, endure, mayExit, note } = stage;
  const disk = machines.diskOf(node)!;
  await eventually(FOUND_MS, "there is no reserve", () => existsSync(`${disk.path}/reserve`) || undefined);
  await mayExit(async () => {
    if (startsFull) await cluster.kill(node);
    await disk.fill();
    if (startsFull) await cluster.start(node);
    await endure();
    await disk.free();
    // A write that meets the full disk ends the process, perhaps at the last moment.
    await pause(EXIT_MS);
  });
  if (cluster.running.includes(node)) return;
  note("it exited, and was started again");
  await cluster.start(node);
}

export const FULL = kind("full disk", "mounts", [
  ofNode("has its disk filled to the last byte", (stage) => fill(stage, false)),
  ofNode("gets SIGKILL, and starts on a full disk", (stage) => fill(stage, true)),
]);

/** Returns false if there is no such file. A running node may delete one at any moment. */
function flipIn(directory: string, file: FileKind, share: number): boolean {
  try {
    const path = largestFile(directory, file);
    if (path !== undefined) flipByte(path, share);
    return path !== undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

async function flip(stage: Stage, file: FileKind, restarts: boolean): Promise<void> {
  const { cluster, machines, node, random, note } = stage;
  const directory = machines.diskOf(node)?.path ?? cluster.directoryOf(node);
  if (largestFile(directory, file) === undefined) {
    // A restart writes the memtables into tables.
    await cluster.stop(node);
    await cluster.start(node);
  }
  const logged = cluster.logOf(node).length;
  const hasLogged = (text: string): true | undefined =>
    cluster.logOf(node).includes(text, logged) || undefined;
  if (restarts) await cluster.kill(node);
  const isFlipped = flipIn(directory, file, random.fraction());
  if (restarts) await cluster.start(node);
  if (!isFlipped) return note("it had no such file");
  // A compaction may drop the file unread, and a few bytes mean nothing.
  const isFound = await eventually(FOUND_MS, "", () => hasLogged("damaged")).catch(() => false);
  if (!isFound) return note("it did not need that byte");
  await eventually(REPAIR_MS, `node ${node} is not repaired`, () => hasLogged("the repair is complete"));
  note("it repaired itself");
}

export const FLIP: FaultKind = {
  title: "flipped byte",
  layer: "disk",
  // The background check reads the tables. Only a start reads the other files.
  variants: (Object.keys(FILE_KINDS) as FileKind[]).flatMap((file) => [
    ofNode(`starts with a wrong byte in ${file}`, (stage) => flip(stage, file, true)),
    ...(file.startsWith("a table")
      ? [ofNode(`gets a wrong byte in ${file}`, (stage) => flip(stage, file, false))]
      : []),
  ]),
};
