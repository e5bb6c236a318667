// An index may be dropped at any step of its work.
import files from "node:fs/promises";
import { join } from "node:path";
import { SearchThread } from "../../../../src/database/search/threads/threads";
import { Engine } from "../../../../src/database/search/threads/engine";
import { BasaltError } from "../../../../src/base/primitives/index";
import { LoneRegions } from "../../../sim/standby/lone-regions";
import { NodeIndexes } from "../../../../src/database/search/replicas/node-indexes";
import { temporaryDirectory } from "../../../support/processes/basalt-process";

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

test("files of a dropped index that cannot be deleted cost a warning, and the next start deletes them", async () => {
  const { path: directory, remove } = temporaryDirectory("leftovers");
  await files.mkdir(join(directory, "7-index"));
  const warn = jest.fn();
  const start = () =>
    new NodeIndexes({
      directory,
      memoryBytes: 2 ** 26,
      storage: { groups: () => [1] },
      log: { warn },
    } as never);
  const rm = jest.spyOn(files, "rm").mockRejectedValueOnce(new Error("EACCES"));
  start();
  start();
  await rm.mock.results[1]!.value;
  expect(warn.mock.calls).toEqual([[{ problem: "EACCES" }, expect.stringContaining("cannot be deleted")]]);
  expect(await files.readdir(directory)).toEqual([]);
  remove();
});
