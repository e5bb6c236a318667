// Source and target compare digests before a cutover. Here a byte of the copy changes before its chunk gets a checksum.
import { slotOfString, xxhash32 } from "../../../../../src/base/primitives/index";
import { KeySet } from "../../../../../src/database/routing/index";
import { around } from "../../../../sim/hooks";
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

const VALUE = "precious";
const SLOT = slotOfString("key");

test.each([
  [1, "done"],
  [3, "failed"],
])("a move whose copy is damaged %d times ends as %s, and the value is whole", (times, state) =>
  LoneRegions.run(2, async (regions) => {
    const { primary } = regions;
    const { moves, catalog } = primary.node!.shards;
    const { jobs } = primary.node!.control!;
    await primary.send("SET", "key", VALUE);
    let left = times;
    around(moves, "answer", (answer, envelope, body) => {
      const copy = Buffer.from(body);
      if (copy.includes(VALUE) && left-- > 0) copy.write("P", copy.indexOf(VALUE));
      if (envelope.name !== "chunk") return answer(envelope, body);
      return answer({ ...envelope, request: { ...envelope.request, checksum: xxhash32(copy, 0) } }, copy);
    });
    const shard = 3 - catalog.routes.groupOf(SLOT);
    const keys = KeySet.ofSlots(SLOT, SLOT + 1);
    valueOf(await primary.inProcess(() => jobs.submit({ kind: "move", shard, keys }, "operator")));
    await regions.until(() => jobs.list()[0]?.endedMs !== undefined);
    expect([jobs.list()[0]!.state, moves.statistics.mismatchesTotal]).toEqual([state, times]);
    expect(catalog.routes.groupOf(SLOT) === shard).toBe(state === "done");
    expect(await primary.send("GET", "key")).toBe(VALUE);
  }),
);
