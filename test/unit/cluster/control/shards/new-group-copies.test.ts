// A group may be added between the locks of a transaction and its prepare. Then the prepare is the first request that this group gets.
import { SharedRowCopies } from "../../../../../src/cluster/control/catalog/shared-row-copies";
import { LoneRegions, valueOf } from "../../../../sim/standby/lone-regions";

test("a new group prepares a change of scripts only after its copy, which would overwrite that change", () =>
  LoneRegions.run(2, async (regions) => {
    const { primary } = regions;
    const { router } = primary.node!.shards.transactions;
    const requests = jest.spyOn(router, "request");
    await primary.send("SCRIPT", "LOAD", "return 1");
    const sent = requests.mock.calls.map((call) => call[2]).find((each) => each.kind === "prepare")!;
    const copies = SharedRowCopies.prototype as unknown as { haveSharedRows(): boolean };
    const copy = jest.spyOn(copies, "haveSharedRows").mockReturnValue(false);
    const id = valueOf(await regions.administer(({ shards }) => shards.found()));
    const prepare = async () => {
      await regions.pause(5000);
      const request = { ...sent, hasRead: false, participants: [1, 2, id] };
      return primary.inProcess(() => new Promise((resolve) => router.serve(id, request, resolve)));
    };
    expect(await prepare()).toMatchObject({ kind: "refused" });
    copy.mockRestore();
    expect(await prepare()).toMatchObject({ kind: "done" });
  }));
