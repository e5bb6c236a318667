// While the cluster's secret changes, a node with both secrets works with nodes that know only one.
import { setTimeout as sleep } from "node:timers/promises";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { introduce } from "../../../../src/cluster/peers/index";
import { FakeAdministration, startAdminNode } from "../../protocols/grpc/admin-node";
import { FAST_CLOCK, connected, eventually, startNode, stopNodes } from "./linked-node";
import { StallingProxy } from "./stalling-proxy";

const [OLD, BOTH, NEW] = [{ secret: "old" }, { secret: "new", previousSecret: "old" }, { secret: "new" }];
const levels = () => ({ highestLevel: 5, clusterLevel: 5 });
const INTRODUCTION = {
  node: 2,
  incarnation: 2,
  clusterId: "",
  isFounded: false,
  shards: 1,
  members: [],
  nodes: [],
  ...levels(),
};

afterEach(stopNodes);

test.each([
  [OLD, BOTH],
  [BOTH, OLD],
  [BOTH, BOTH],
  [NEW, BOTH],
  [BOTH, NEW],
  [{ secret: "" }, { secret: "new", previousSecret: "" }],
])("a node with %j is reached by one with %j, and both show that they are busy", async (first, second) => {
  const one = await startNode(1, {}, { ...first, levels, introduced: (given) => Promise.resolve(given) });
  const two = await startNode(2, { 1: one.address }, { ...second, levels });
  await connected(one, two);
  expect(await two.links.introduce(one.address, "meet", INTRODUCTION)).toMatchObject({ node: 2 });
  one.links.setAddress(2, two.address);
  while ([one, two].some(({ arrivals }) => arrivals.busy.length === 0)) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
    await sleep(20);
  }
});

test("a node whose secrets are both wrong is refused, and says why", async () => {
  const one = await startNode(1, {}, { secret: "third" });
  const two = await startNode(2, { 1: one.address }, { ...BOTH, clock: FAST_CLOCK });
  await eventually(() => two.arrivals.reasons.some((reason) => reason.includes("secrets differ")));
  await expect(two.links.introduce(one.address, "meet", INTRODUCTION)).rejects.toThrow("secrets differ");
  expect(one.links.isConnected(2)).toBe(false);
});

test("a caller with the previous secret does not learn the current one", async () => {
  const one = await startNode(1, {}, { ...BOTH, introduced: (given) => Promise.resolve(given) });
  expect(await introduce(one.address, "meet", INTRODUCTION, { ...OLD, tls: undefined })).toMatchObject(OLD);
});

test("a relay works if the relaying node and the target know different secrets", async () => {
  const one = await startNode(1, {}, { ...BOTH, levels });
  const two = await startNode(2, { 1: one.address }, { ...OLD, levels });
  const gone = await StallingProxy.before(one.links.port);
  const { address } = gone;
  await gone.close();
  const three = await startNode(3, { 1: address, 2: two.address }, { ...BOTH, levels });
  two.links.setAddress(3, three.address);
  await eventually(() => three.links.isConnected(1) && one.links.isConnected(3));
  expect(three.links.relayedNodes).toEqual([1]);
});

test("the command line with both secrets reaches a node with either", async () => {
  const client = new AdminClient({ ...BOTH, tls: undefined });
  const ask = async (secret: string): Promise<unknown> =>
    client.call((await startAdminNode(new FakeAdministration(), secret)).address, "status", {}, 20_000);
  try {
    for (const secret of ["old", "new"]) await expect(ask(secret)).resolves.toBeDefined();
    await expect(ask("third")).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  } finally {
    client.close();
  }
});
