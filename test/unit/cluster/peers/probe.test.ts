// Probes over real sockets, and between releases. test/sim/shards/wrong-mtu.test.ts has links that fail them.
import { Level } from "../../../../src/base/primitives/index";
import { createLogger } from "../../../../src/base/observability/index";
import { Admission } from "../../../../src/cluster/peers/connecting/admission";
import { Exchange } from "../../../../src/cluster/peers/connecting/exchange";
import { UNKNOWN_LANE, greetingOf } from "../../../../src/cluster/peers/connecting/handshake";
import type { Identity } from "../../../../src/cluster/peers/connecting/handshake";
import { LinkLog } from "../../../../src/cluster/peers/connecting/link-log";
import { LARGE_PACKETS_LOST, sendProbe } from "../../../../src/cluster/peers/connecting/probe";
import { SYSTEM_TIMERS } from "../../../../src/cluster/peers/transport/socket-wires";
import type { OpenCall } from "../../../../src/cluster/peers/transport/wires";
import { connected, eventually, startNode, startPair, stopNodes } from "./linked-node";

const levels = () => ({ highestLevel: Level.probes, clusterLevel: 5 });

afterEach(stopNodes);
afterEach(() => jest.restoreAllMocks());

/** The first message of a probe from node 2 to node 1. */
function firstMessage(): Buffer {
  const written: Buffer[] = [];
  const open: OpenCall = (listener) => ({
    listener,
    write: (message) => written.push(message),
    chunksTotal: () => 0,
    end: () => undefined,
  });
  const exchange = new Exchange(open, { ...SYSTEM_TIMERS, atTurnEnd: () => undefined }, () => undefined);
  sendProbe(exchange, 1, { nodeId: 2, clusterId: () => "c", secret: "s", levels }, () => undefined);
  return written[0]!;
}

test("the first message of a probe is as in its vector, and an older release takes it for an unknown lane", () => {
  const hello = "0803" + "120163" + "1802" + "2001" + "320173" + "600a" + "6805";
  expect(firstMessage().toString("hex")).toBe(`0a10${hello}6a00`);
  const identity = { nodeId: 1, clusterId: () => "c", secret: "s" } as Identity;
  expect(greetingOf(firstMessage(), identity)).toBe(UNKNOWN_LANE);
});

test("a node connects again after a probe, and without one if the other has gone back to an older release", async () => {
  const [one, two] = await startPair({ levels });
  const { port } = one.links;
  const expectBytes = jest.spyOn(Exchange.prototype, "expectBytes");
  await one.links.close();
  await eventually(() => !two.links.isConnected(1));
  const again = await startNode(1, {}, { levels, port });
  await connected(again, two);
  expect(expectBytes).toHaveBeenCalledTimes(3);

  await again.links.close();
  await eventually(() => !two.links.isConnected(1));
  jest.spyOn(Admission.prototype, "acceptCall").mockImplementationOnce((open) => {
    const call = open({ received: () => call.end(UNKNOWN_LANE) }, () => undefined);
  });
  await connected(await startNode(1, {}, { port }), two);
  expect(expectBytes).toHaveBeenCalledTimes(3);
});

test("a probe that times out counts only while the lanes are not connected directly", () => {
  const losesAfterTimeout = (isConnected: boolean, relay?: number): boolean => {
    const log = new LinkLog(
      2,
      createLogger("silent"),
      { monotonicMs: () => 0, wallMs: () => 0 },
      () => isConnected,
    );
    log.tookWay(relay);
    log.failed("n2", LARGE_PACKETS_LOST);
    return log.losesLargePackets;
  };
  expect([losesAfterTimeout(false), losesAfterTimeout(true, 3), losesAfterTimeout(true)]).toEqual([
    true,
    true,
    false,
  ]);
});

test("a probe without the secret gets no padding", async () => {
  const [one, two] = await startPair({ levels, secret: "s" });
  const { port } = one.links;
  await one.links.close();
  const expectBytes = jest.spyOn(Exchange.prototype, "expectBytes");
  await startNode(1, {}, { levels, port, secret: "other" });
  await eventually(() => two.arrivals.reasons.some((reason) => reason.includes("secrets differ")));
  expect(expectBytes).not.toHaveBeenCalled();
});
