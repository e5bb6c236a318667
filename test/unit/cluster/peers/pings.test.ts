// A call between nodes ends when its connection no longer answers.
import { once } from "node:events";
import { createServer } from "node:http2";
import type { ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { openCall } from "../../../../src/cluster/peers/transport/lane-calls";

test("a call outlasts an answered ping, and ends if one is still open at the time for the next", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const intervals = jest.spyOn(globalThis, "setInterval");
  const [received, ended] = [jest.fn(), jest.fn()];
  const call = openCall(
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
    undefined,
    { received },
    ended,
  );
  const [tick] = intervals.mock.calls[0]!;
  const [stream] = (await once(server, "stream")) as [ServerHttp2Stream];
  try {
    tick();
    await once(stream.session!, "ping");
    // This message follows the answer to the ping.
    stream.respond();
    stream.write(Buffer.of(0, 0, 0, 0, 1, 7));
    await new Promise((resolve) => received.mockImplementation(resolve));
    tick();
    expect([call.chunksTotal(), ended.mock.calls]).toEqual([1, []]);
    tick();
    expect(ended.mock.calls).toEqual([["It does not answer pings."]]);
  } finally {
    stream.session?.destroy();
    server.close();
  }
});
