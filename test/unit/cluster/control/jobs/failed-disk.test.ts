import { BasaltError } from "../../../../../src/base/primitives/index";
import type { MemoryStorage } from "../../../../sim/storage/memory-storage";
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

const SPLIT = { kind: "split", shard: 1 } as const;

test("a leader whose disk fails in the turn of its election begins no waiting job", () =>
  LoneRegions.run(1, async (regions) => {
    const reads = await regions.primary.inProcess(async ({ control, options }) => {
      const { jobs } = control!;
      const { id } = valueOf(await jobs.submit(SPLIT, "operator"));
      valueOf(await jobs.steer(id, "pause"));
      valueOf(await jobs.submit(SPLIT, "operator"));
      expect(jobs.list().map(({ state }) => state)).toEqual(["running", "pending"]);
      // This is an election, as far as the jobs can tell.
      jobs.stop();
      jobs.start();
      const storage = options.disk.storage as MemoryStorage;
      storage["fail"](new BasaltError("STORAGE_FAILED", "The disk has failed."));
      storage.deliver();
      return jest.spyOn(storage, "get");
    });
    await regions.pause(1000);
    expect(reads).not.toHaveBeenCalled();
  }));
