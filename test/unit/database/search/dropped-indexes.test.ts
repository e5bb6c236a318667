// An index may be dropped at any step of its work.
import { SearchThread } from "../../../../src/database/search/threads/threads";
import { LoneRegions } from "../../../sim/standby/lone-regions";

test("an index that is dropped while it waits for its thread releases its snapshot", () =>
  LoneRegions.run(1, async (regions) => {
    const { send, node } = regions.primary;
    const awaitTurn = jest.spyOn(SearchThread.prototype, "awaitTurn").mockImplementation(() => undefined);
    await send("HSET", "key", "n", "1");
    await send("FT.CREATE", "index", "SCHEMA", "n", "NUMERIC");
    await regions.until(() => awaitTurn.mock.calls.length > 0);
    await send("FT.DROPINDEX", "index");
    await regions.pause(2000);
    awaitTurn.mock.calls[0]![1]();
    await regions.pause(2000);
    expect(node!.options.disk.storage.statistics()["pinnedSnapshots"]).toBe(0);
  }));
