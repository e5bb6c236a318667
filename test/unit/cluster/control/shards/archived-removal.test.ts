// An emptied shard takes part in flushes until it is removed. The archive must have these entries, too.
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

test("a shard is not removed if a flush has come while it waited for the archive", () =>
  LoneRegions.run(2, async (regions) => {
    const id = valueOf(await regions.administer(({ shards }) => shards.found()));
    await regions.pause(5000);
    regions.link.requestMs = 300;
    const remove = () => regions.administer(({ shards }) => shards.remove(id));
    const first = remove();
    await regions.pause(200);
    expect(await regions.primary.send("FLUSHALL")).toBe("OK");
    expect(await first).toMatchObject({ refusal: { reason: expect.stringContaining("such as a flush") } });
    expect(await remove()).toEqual({ value: undefined });
  }));

test("a job that waits to remove a shard can be cancelled, and the shard can be removed later", () =>
  LoneRegions.run(2, async (regions) => {
    const { jobs } = await regions.primary.inProcess((node) => Promise.resolve(node.control!));
    await regions.pause(5000);
    regions.link.mood = "away";
    const { id } = valueOf(
      await regions.administer(() => jobs.submit({ kind: "merge", shard: 2, into: 1 }, "operator")),
    );
    await regions.pause(30_000);
    expect(valueOf(await regions.administer(() => jobs.steer(id, "cancel"))).legs).toEqual([]);
    await regions.pause(30_000);
    expect(jobs.list().at(-1)!.state).toBe("cancelled");
    regions.link.mood = "well";
    await regions.until(async () => "value" in (await regions.administer(({ shards }) => shards.remove(2))));
  }));
