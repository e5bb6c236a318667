// A node that joins gets the current members, and then replays group 1 from the past.
import { NodeDirectory, storeNodes } from "../../../../../src/cluster/control/nodes/node-directory";
import { NEW_MEMBER, NODE_ROW, nodeRowKey } from "../../../../../src/cluster/control/nodes/node-row";

const row = (node: number, incarnation: number) => ({
  ...NEW_MEMBER,
  node,
  incarnation,
  address: `n${node}:7379`,
  redisAddress: "",
});

test("rows from before its own do not replace the members that it was told", () => {
  const state = { index: 0, rows: [row(2, 20), row(3, 30)], copy: "", refresh: (): void => undefined };
  const storage = {
    nodeId: 3,
    incarnation: 31,
    readMetadata: () => state.copy,
    writeMetadata: (_: string, copy: string) => {
      state.copy = copy;
    },
    readApplied: () => ({ index: ++state.index }),
    loadScan: (_group: number, _range: object, done: (page: object) => void) =>
      done({
        keys: state.rows.map(({ node }) => nodeRowKey(node)),
        values: state.rows.map((each) => NODE_ROW.encode(each)),
      }),
  } as never;
  const scheduler = {
    after: (_: number, run: () => void) => {
      state.refresh = run;
    },
  } as never;
  storeNodes(storage, [row(2, 21)]);
  const directory = new NodeDirectory({
    storage,
    scheduler,
    evaluator: { available: false } as never,
    group: 1,
    changed: () => undefined,
  });
  directory.start();
  state.refresh();
  expect(directory.nodes.get(2)!.incarnation).toBe(21);
  state.rows = [row(2, 22), row(3, 31)];
  state.refresh();
  expect(directory.nodes.get(2)!.incarnation).toBe(22);
});
