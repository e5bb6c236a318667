// The checks of a port's time limits pause while it has no connections.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { HTTP_LIMITS, HttpConnections } from "../../../../src/protocols/listeners/index";

test("after each pause, a connection is kept alive, and a slow request is cut off", async () => {
  const http = new HttpConnections({ ...HTTP_LIMITS, stallMs: 50, requestMs: 400 }, (_, response) =>
    response.end(),
  );
  const listener = createServer((socket) => http.serve(socket, { isKnown: true }));
  await once(listener.listen(0, "127.0.0.1"), "listening");
  for (let round = 0; round < 3; round++) {
    const paused = once(http.server, "close");
    const socket = connect((listener.address() as AddressInfo).port, "127.0.0.1").setEncoding("latin1");
    socket.write("GET / HTTP/1.1\r\nHost: basalt\r\n\r\n");
    expect((await once(socket, "data"))[0]).toMatch(/^HTTP\/1.1 200.*keep-alive/s);
    socket.write("GET / HTTP/1.1\r\n");
    expect((await once(socket, "data"))[0]).toMatch(/^HTTP\/1.1 408/);
    await paused;
  }
  listener.close();
  await http.close();
});
