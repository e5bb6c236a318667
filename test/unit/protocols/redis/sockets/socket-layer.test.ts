// Tests the listener that uses Node's `net`. An error of a running listener must not end the process.
import * as net from "node:net";
import { listenNet, unixServer } from "../../../../../src/protocols/redis/sockets/net-sockets";
import { OutputBlockPool } from "../../../../../src/formats/resp/index";

const handler = { chunk: () => undefined, drained: () => undefined, closed: () => undefined };

/** Finds the server that listens on a port among the active handles of this process. */
function serverOn(port: number): net.Server {
  const { _getActiveHandles } = process as unknown as { _getActiveHandles: () => unknown[] };
  for (const handle of _getActiveHandles.call(process)) {
    if (!(handle instanceof net.Server)) continue;
    const address = handle.address();
    if (typeof address === "object" && address?.port === port) return handle;
  }
  throw new Error(`nothing listens on ${port}`);
}

test("a port in use is refused, and errors of a running listener are ignored", async () => {
  const listener = await listenNet("127.0.0.1", 0, new OutputBlockPool(), () => handler);
  const server = serverOn(listener.port);
  for (let i = 0; i < 3; i++) server.emit("error", new Error("no buffer space"));
  const second = listenNet("127.0.0.1", listener.port, new OutputBlockPool(), () => handler);
  await expect(second).rejects.toMatchObject({ code: "LISTEN_FAILED" });
  await listener.close();
});

test("the server of a Unix socket outlives an error, too", () => {
  expect(
    unixServer("/socket", new OutputBlockPool(), () => handler).emit("error", new Error("no buffer space")),
  ).toBe(true);
});
