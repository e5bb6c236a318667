// Tests when a disk counts as short of space, with readings that the test provides.
import { settingsWith } from "../../../../src/database/facade/settings/live-settings";
import { DiskSpaceMonitor } from "../../../../src/server/assembly/disk-space-monitor";
import { readDisk } from "../../../../src/server/process/real-node";
import { TestScheduler } from "../../database/kv/kv-node";

const GiB = 2 ** 30;

class Scene {
  readonly settings = settingsWith({});
  readonly scheduler = new TestScheduler();
  readonly log: string[] = [];
  readings = 0;
  reclaims = 0;
  deletions = 0;
  freeBytes: number | Error = 100 * GiB;
  readonly monitor: DiskSpaceMonitor;

  constructor(minFreeBytes: number | undefined, totalBytes = 200 * GiB) {
    const note = (_figures: unknown, text: string): void => void this.log.push(text);
    this.monitor = new DiskSpaceMonitor({
      settings: this.settings,
      minFreeBytes,
      read: () => {
        this.readings++;
        const { freeBytes } = this;
        return freeBytes instanceof Error
          ? Promise.reject(freeBytes)
          : Promise.resolve({ freeBytes, totalBytes });
      },
      reclaim: () => void this.reclaims++,
      reclaimDeletions: () => void this.deletions++,
      scheduler: this.scheduler,
      logger: { info: note, warn: note },
    });
  }

  /** A second passes, and the disk then has this much free space. */
  async second(freeBytes: number | Error): Promise<boolean> {
    this.freeBytes = freeBytes;
    this.scheduler.pass(1000);
    await new Promise((resolve) => setImmediate(resolve));
    return this.monitor.isShort;
  }
}

test("the log tells once when a shortage begins, and once when it ends", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  expect(scene.monitor.isShort).toBe(false);
  expect(await scene.second(10 * GiB)).toBe(false);
  expect(await scene.second(10 * GiB - 1)).toBe(true);
  expect(await scene.second(1 * GiB)).toBe(true);
  expect(scene.log).toEqual(["the disk is short of space: this node does not accept more data"]);
  expect(await scene.second(20 * GiB)).toBe(false);
  expect(await scene.second(30 * GiB)).toBe(false);
  expect(scene.log.slice(1)).toEqual(["the disk has enough space again"]);
});

test("a shortage ends only when a tenth more than the minimum is free, because compactions take space and return it", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  expect(await scene.second(9 * GiB)).toBe(true);
  expect(await scene.second(10.9 * GiB)).toBe(true);
  expect(await scene.second(11.1 * GiB)).toBe(false);
  expect(await scene.second(10.1 * GiB)).toBe(false);
});

test("a disk that is short at the start is known before the first command", async () => {
  const scene = new Scene(10 * GiB);
  scene.freeBytes = 5;
  await scene.monitor.begin();
  expect([scene.monitor.isShort, scene.monitor.freeBytes]).toEqual([true, 5]);
});

test("the default minimum is 1 GiB, or a tenth of a small disk", async () => {
  const large = new Scene(undefined);
  await large.monitor.begin();
  expect(large.settings.minFreeDiskBytes).toBe(GiB);
  const small = new Scene(undefined, 5 * GiB);
  await small.monitor.begin();
  expect(small.settings.minFreeDiskBytes).toBe(GiB / 2);
});

test("with a minimum of 0, even a full disk refuses nothing", async () => {
  const scene = new Scene(0);
  await scene.monitor.begin();
  expect(await scene.second(0)).toBe(false);
});

test("a minimum that CONFIG SET has changed applies from the next reading", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  scene.settings.minFreeDiskBytes = 150 * GiB;
  expect(await scene.second(100 * GiB)).toBe(true);
  scene.settings.minFreeDiskBytes = 0;
  expect(await scene.second(100 * GiB)).toBe(false);
});

test("if the disk cannot be read, the last judgement stays, and the log tells once", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  await scene.second(1 * GiB);
  expect(await scene.second(new Error("EIO"))).toBe(true);
  expect(await scene.second(new Error("EIO"))).toBe(true);
  expect(scene.log.slice(1)).toEqual(["the free disk space cannot be read"]);
  expect(await scene.second(50 * GiB)).toBe(false);
});

test("during a shortage, all deletions are brought to the disk again and again, and otherwise the large ones", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  for (let i = 0; i < 20; i++) await scene.second(20 * GiB);
  expect([scene.reclaims, scene.deletions]).toEqual([0, 2]);
  for (let i = 0; i < 20; i++) await scene.second(1 * GiB);
  expect([scene.reclaims, scene.deletions]).toEqual([2, 2]);
});

test("while the free space is near the minimum, the disk is read ten times a second", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  scene.scheduler.pass(999);
  expect(scene.readings).toBe(1);
  await scene.second(39 * GiB);
  expect(scene.readings).toBe(2);
  scene.scheduler.pass(100);
  expect(scene.readings).toBe(3);
});

test("after a stop, the disk is not read any more", async () => {
  const scene = new Scene(10 * GiB);
  await scene.monitor.begin();
  scene.monitor.stop();
  await scene.second(1);
  expect(scene.readings).toBe(1);
});

test("a real disk has free space, and not more than its size", async () => {
  const { freeBytes, totalBytes } = await readDisk(__dirname);
  expect(freeBytes).toBeGreaterThan(0);
  expect(freeBytes).toBeLessThanOrEqual(totalBytes);
});
