// Relays and silent links over real sockets. test/sim/shards/cut-links.test.ts has whole clusters.
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { readTlsFiles } from "../../../../src/base/config/index";
import { relayRequest } from "../../../../src/cluster/peers/connecting/relay";
import { TRUNK_PREFACE } from "../../../../src/cluster/peers/transport/trunk";
import { connected, eventually, outcomeOf, requestOf, startNode, startPair, stopNodes } from "./linked-node";
import { StallingProxy } from "./stalling-proxy";

const pem = (name: string): string => join(__dirname, `../../../../../test/support/certificates/${name}.pem`);
const TLS = readTlsFiles(
  { tlsCert: pem("node"), tlsKey: pem("node-key"), tlsCa: pem("authority") },
  Date.UTC(2027, 0),
);
const levels = () => ({ highestLevel: 5, clusterLevel: 5 });
const CALLER = { nodeId: 2, clusterId: () => "cluster-1", secret: "s", levels };

afterEach(stopNodes);

test.each([undefined, TLS])(
  "a cut link is relayed, also for a long command, until it works again (%#)",
  async (tls) => {
    const options = { levels, tls, secret: "s" };
    const [one, two] = await startPair(options);
    const gone = await StallingProxy.before(one.links.port);
    const { address } = gone;
    await gone.close();
    const three = await startNode(3, { 1: address, 2: two.address }, options);
    two.links.setAddress(3, three.address);
    await eventually(() => three.links.isConnected(1) && one.links.isConnected(3));
    expect(three.links.relayedNodes).toEqual([1]);
    const command = Buffer.alloc(20_000_000, "relayed");
    const outcome = await outcomeOf(three.links, 1, requestOf(command));
    expect(outcome.kind === "answered" && outcome.reply.equals(command)).toBe(true);
    expect(two.arrivals.requests).toEqual([]);

    three.links.setAddress(1, one.address);
    await eventually(() => three.links.relayedNodes.length === 0 && three.links.isConnected(1));
    expect(three.arrivals.log.map(({ msg }) => msg).filter((msg) => msg.includes("reached"))).toEqual([
      "node is reached only through another one",
      "node is reached directly again",
    ]);
  },
);

test("both nodes give up a link that swallows packets, and its request ends as unknown", async () => {
  const one = await startNode(1, {}, { levels });
  const proxy = await StallingProxy.before(one.links.port);
  const two = await startNode(2, { 1: proxy.address }, { levels });
  await connected(one, two);
  proxy.stall();
  const outcomes = [outcomeOf(two.links, 1, requestOf("a")), outcomeOf(one.links, 2, requestOf("b"))];
  expect(await Promise.all(outcomes)).toEqual([{ kind: "unknown" }, { kind: "unknown" }]);
  await connected(one, two);
  expect(await outcomeOf(two.links, 1, requestOf("c"))).toMatchObject({ kind: "answered" });
  await proxy.close();
});

test("a node relays only with the secret, for its cluster, and between members", async () => {
  const options = { levels, secret: "s" };
  const [one, two] = await startPair(options);
  const three = await startNode(3, { 1: one.address, 2: two.address }, options);
  await eventually(() => three.links.isConnected(1) && three.links.isConnected(2));
  const isRelayed = async (request: Buffer): Promise<boolean> => {
    const socket = connect(three.links.port, "127.0.0.1").on("error", () => undefined);
    socket.write(Buffer.concat([request, TRUNK_PREFACE]));
    const [first] = await Promise.race([once(socket, "data"), once(socket, "close")]).catch(() => [false]);
    socket.destroy();
    return Buffer.isBuffer(first) && first.equals(TRUNK_PREFACE);
  };
  const requests = [
    relayRequest(1, CALLER),
    relayRequest(1, { ...CALLER, secret: "" }),
    relayRequest(1, { ...CALLER, clusterId: () => "other" }),
    relayRequest(1, { ...CALLER, nodeId: 9 }),
    relayRequest(9, CALLER),
    Buffer.from("RELAY\0\0\x01\xff\xff\xff\xff", "latin1"),
  ];
  expect(await Promise.all(requests.map(isRelayed))).toEqual([true, false, false, false, false, false]);
});

test("the request for a relay is as in its vector", () => {
  const hello = "0803" + "120163" + "1802" + "2001" + "320173" + "6005" + "6805";
  expect(relayRequest(1, { ...CALLER, clusterId: () => "c" }).toString("hex")).toBe(
    `52454c415900000100000012` + `0a10${hello}`,
  );
});
