// How many bytes other nodes may send before this one has read them. A plain HTTP/2 client sees it.
import { connect } from "node:http2";
import type { Settings } from "node:http2";
import { RECEIVE_WINDOW_BYTES } from "../../../../src/cluster/peers/transport/peer-service";
import { eventually, startNode, stopNodes } from "./linked-node";

afterEach(stopNodes);

test("a node that accepts a connection takes as many bytes at once as the one that opens it, when it knows the caller", async () => {
  const { address } = await startNode(1, {}, { secret: "right" });
  const session = connect(`http://${address}`);
  let streamWindow = 0;
  session.on("remoteSettings", ({ initialWindowSize = 0 }: Settings) => {
    streamWindow = initialWindowSize;
  });
  await eventually(() => streamWindow > 0);
  expect(streamWindow).toBeLessThanOrEqual(64 * 1024);
  session.request({ ":method": "POST", ":path": "/", "basalt-secret": "right" }).resume().end();
  await eventually(() => streamWindow === RECEIVE_WINDOW_BYTES);
  await eventually(() => session.state.remoteWindowSize === RECEIVE_WINDOW_BYTES);
  await new Promise<void>((resolve) => session.close(resolve));
});
