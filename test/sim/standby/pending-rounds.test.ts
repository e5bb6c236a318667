// A moment may lie between the parts of a round and their ends. If the parts name the primary's nodes, no copy may get these rows.
import { ArchiveFiles, existingWindow } from "../../../src/storage/archive-files/index";
import { readPendingPart } from "../../../src/database/kv/index";
import { addGroup } from "../../../src/database/routing/index";
import { MetaField, metaKey } from "../../../src/storage/engine/index";
import { inRestored } from "../archives/lone-machine";
import type { LoneMachine } from "../archives/lone-machine";
import { around, before } from "../hooks";
import { MemoryObjects } from "../storage/memory-objects";
import { LoneRegions } from "./lone-regions";

const SYNC_MS = 40;
const OLD_ROW = `${metaKey(MetaField.logEnds)}old`;

/** Adds a shard on three nodes in a round. Resolves with a moment at which the round is pending. */
async function momentInRound(regions: LoneRegions): Promise<number> {
  const { primary } = regions;
  await primary.send("SET", "key", "1");
  await regions.pause(3000);
  primary.pace.syncMs = SYNC_MS;
  const beganMs = await primary.inProcess(async ({ shards: { catalog, groups, host } }) => {
    // Otherwise the archive would wait for the two other nodes.
    around(host, "openGroup", (open, id, _, ...rest) => open(id, [1], ...rest));
    const [first, second] = groups.all.map(({ evaluator }) => evaluator);
    void catalog.writer.change(catalog.routes.catalog.version, (present) => addGroup(present, [1, 2, 3]));
    second!.beginLatest().put(OLD_ROW, "1");
    second!.finish();
    first!.join(second!);
    return first!.hlc.nowMs();
  });
  await regions.pause(SYNC_MS / 2);
  // A read moves the clock on, so the ends get a later time than the parts.
  for (const { evaluator } of primary.node!.shards.groups.all) evaluator.hlc.nowMs();
  await regions.pause(5000);
  return beganMs + SYNC_MS / 4;
}

async function expectOwnCluster(machine: LoneMachine): Promise<void> {
  expect(await machine.send("KEYS", "*")).toEqual(["key"]);
  const { shards, options } = machine.node!;
  expect(shards.groups.all.map(({ raft }) => raft.configuration.voters)).toEqual([[1], [1], [1], [1]]);
  expect(options.disk.storage.get(2, OLD_ROW, "anywhere")).toBeNull();
}

test("a promotion within a round leaves out the primary's nodes", () =>
  LoneRegions.run(3, async (regions) => {
    await regions.pause(70_000);
    const standby = await regions.addStandby(60_000);
    const untilMs = await momentInRound(regions);
    const groups = standby.running!.standby!["groups"];
    before(groups, "takeOver", () => expect(readPendingPart(groups["options"].storage, 1)).toBeDefined());
    expect(await regions.promote(standby, { untilMs, isForced: true })).toMatch(/^promoted/);
    await expectOwnCluster(standby.lone);
  }));

test("so does a restore", async () => {
  let [ms, objects] = [0, new Map<string, Buffer>()];
  await LoneRegions.run(3, async (regions) => {
    [ms, objects] = [await momentInRound(regions), regions.objects];
  });
  const files = new ArchiveFiles(new MemoryObjects(objects, () => Promise.resolve()), "/archive");
  const { window } = await existingWindow(files);
  const destination = { files, window, span: window.spans.at(-1)!, moment: { ms, counter: 0xffff } };
  await inRestored(destination, 60_000, async (machine, _, reportedShards) => {
    await expectOwnCluster(machine);
    expect(reportedShards).toBe(4);
  });
});

test("a standby that stays within a round follows its catalog, and goes on later", () =>
  LoneRegions.run(3, async (regions) => {
    await regions.pause(70_000);
    const { lone, running } = await regions.addStandby(60_000);
    const standby = running!.standby!;
    standby["wishedMs"] = await momentInRound(regions);
    await regions.primary.send("DEL", "key");
    await regions.pause(70_000);
    expect(readPendingPart(standby["groups"]["options"].storage, 1)).toBeDefined();
    expect(await lone.send("KEYS", "*")).toEqual(["key"]);
    expect(standby["groups"].groups).toEqual([1, 2, 3, 4]);
    standby["wishedMs"] = undefined;
    await regions.until(async () => (await lone.send("DBSIZE")) === 0);
  }));
