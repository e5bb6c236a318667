import { Upgrade } from "../../../../../src/cluster/control/level/upgrade";

test("an upgrade names the nodes that are down, and promises nothing", async () => {
  const level = { current: 9, highest: 10, promise: jest.fn() };
  const upgrade = new Upgrade({
    self: 1,
    level,
    evaluator: { available: true },
    peers: { highestOf: () => 10 },
    membership: { nodes: [1, 2, 3, 4, 5] },
    isConnected: (node: number) => node % 2 === 0,
  } as never);
  expect(JSON.stringify(await upgrade.finish())).toContain("There is no connection to nodes 3, 5.");
  expect(level.promise).not.toHaveBeenCalled();
});
