// Starting and stopping.
import { setTimeout as sleep } from "node:timers/promises";
import { LANES_MISSING, PeerDialling } from "../../../../src/cluster/peers/connecting/peer-dialling";
import { batchOf, eventually, outcomeOf, requestOf, startNode, startPair, stopNodes } from "./linked-node";
import { BareCluster } from "../../../sim/recovery/bare-cluster";

afterEach(stopNodes);

test("a port that is in use is refused with a sentence that names it", async () => {
  const one = await startNode(1);
  await expect(startNode(2, {}, { port: one.links.port })).rejects.toMatchObject({
    code: "GRPC_PORT_UNAVAILABLE",
    message: expect.stringContaining(`127.0.0.1:${one.links.port} cannot be opened`) as unknown,
  });
});

test("closing is quick, ends all requests and leaves no socket or timer that keeps the process alive", async () => {
  const before = process.getActiveResourcesInfo().filter(isLasting).length;
  const [one, two] = await startPair();
  const unreachable = await startNode(3, { 1: one.address, 2: "127.0.0.1:1" });
  one.arrivals.run = () => undefined;
  const outcome = outcomeOf(two.links, 1, requestOf("BLPOP k 0"));
  await eventually(() => one.arrivals.requests.length === 1);

  const start = performance.now();
  await Promise.all([two.links.close(), one.links.close(), unreachable.links.close()]);
  expect(performance.now() - start).toBeLessThan(2000);
  expect(await outcome).toEqual({ kind: "unknown" });
  await eventually(() => process.getActiveResourcesInfo().filter(isLasting).length <= before);

  two.links.send(batchOf(2, 1, "bulk", 1));
  expect(await outcomeOf(two.links, 1, requestOf("GET k"))).toEqual({ kind: "notSent" });
});

test("a removed node is disconnected and not called again", async () => {
  const [one, two] = await startPair();
  two.links.removeNode(1);
  await eventually(() => !one.links.isConnected(2));
  await sleep(200);
  expect(one.links.statistics.bulk.connections).toBe(1);
  expect(two.links.isConnected(1)).toBe(false);
});

function isLasting(resource: string): boolean {
  return resource !== "Immediate" && resource !== "TickObject";
}

test("a link that stalls twice stays cut for longer than an election, and then connects again", () =>
  BareCluster.founded({ nodes: 2 }, async (cluster) => {
    const check = jest.spyOn(PeerDialling.prototype, "check");
    await cluster.until("the link is checked", () => check.mock.calls.length > 0);
    const dialling = check.mock.contexts[0] as PeerDialling;
    const { node, urgent } = dialling["options"];
    for (const isConnected of [true, false]) {
      await cluster.member(3 - node).inProcess(async () => dialling.giveUp(LANES_MISSING));
      await cluster.sleep(2000);
      expect(urgent.isConnected).toBe(isConnected);
    }
    await cluster.sleep(1000);
    expect(urgent.isConnected).toBe(true);
  }));
