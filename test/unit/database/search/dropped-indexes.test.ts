// An index may be dropped at any step of its work.
import { SearchThread } from "../../../../src/database/search/threads/threads";
import { Engine } from "../../../../src/database/search/threads/engine";
import { BasaltError } from "../../../../src/base/primitives/index";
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

test("an index whose chore finds its store closed opens it again", () =>
  LoneRegions.run(1, async (regions) => {
    jest.restoreAllMocks();
    const { send } = regions.primary;
    const open = jest.spyOn(Engine.prototype, "open");
    jest.spyOn(Engine.prototype, "chore").mockImplementationOnce(() => {
      throw new BasaltError("SEARCH_CLOSED", "It is closed");
    });
    await send("FT.CREATE", "index", "SCHEMA", "n", "NUMERIC");
    await send("HSET", "key", "n", "1");
    await regions.until(() => open.mock.calls.length > 1);
    await regions.pause(2000);
    expect(await send("FT.SEARCH", "index", "*", "NOCONTENT")).toEqual([1, "key"]);
  }));
