// The archive as the tables of a whole node see it. unit/protocols/dynamodb/recovery.test.ts has the restores themselves.
import * as tables from "../../../../src/server/protocol-wiring/tables";
import { BareCluster } from "../../../sim/recovery/bare-cluster";

test("a table cannot be restored once continuous backup is off, and the log names the table and the cause", async () => {
  const readItems = jest.fn();
  const withArchive = tables.tablesProtocol(readItems);
  jest.spyOn(tables, "tablesProtocol").mockReturnValue(withArchive);
  await BareCluster.founded({ nodes: 1 }, async (cluster) => {
    const { node, life } = cluster.member(1);
    const warn = jest.spyOn(node!.options.logger, "warn");
    const archive = node!.tables.scope.archive!;
    const pages = archive.items("source", 0, new AbortController().signal)[Symbol.asyncIterator]();
    await life!.call(() => pages.next().catch((error: unknown) => archive.failed("copy", error)));
    expect(warn).toHaveBeenCalledWith(
      { table: "copy", err: expect.objectContaining({ message: "Continuous backup is off." }) },
      expect.stringContaining("could not be restored"),
    );
    expect(readItems).not.toHaveBeenCalled();
  });
});
