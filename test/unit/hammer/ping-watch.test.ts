// Tests the hammer's watch on PING against a server whose answers the test holds back.
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Alarm } from "../../hammer/alarm";
import { PingWatch } from "../../hammer/ping-watch";

const LIMIT_MS = 50;

test("a node may hold its clients while it starts, but not later", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const alarm = new Alarm();
  const { port } = server.address() as AddressInfo;
  const watch = new PingWatch({ nodes: [{ port, processId: process.pid }] }, alarm, LIMIT_MS);
  const [socket] = (await once(server, "connection")) as [Socket];
  try {
    await once(socket, "data");
    await sleep(10 * LIMIT_MS);
    expect(alarm.isRaised).toBe(false);
    socket.write(":0\r\n");
    await expect(alarm.raised).rejects.toThrow(`A PING on port ${port} took more than 50 ms`);
  } finally {
    socket.destroy();
    server.close();
    await watch.stop();
  }
});
