// Connections that have not logged in wait in a bounded queue.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { Socket, connect } from "node:net";
import { connect as connectTls } from "node:tls";
import { createLogger } from "../../../../src/base/observability/index";
import { ApiPort, STRANGER_LIMITS } from "../../../../src/protocols/listeners/index";
import { Strangers } from "../../../../src/protocols/listeners/strangers";

test("a full queue ends a connection of the host that has the most", () => {
  const hosts = ["served", "modest", "greedy", "greedy", "greedy"];
  const sockets = hosts.map(() => new Socket());
  const limits = { ...STRANGER_LIMITS, strangers: 1, queuedStrangers: 3 };
  const strangers = new Strangers(limits, (socket) => socket.destroy());
  for (const [at, host] of hosts.entries()) strangers.enter(sockets[at]!, host, () => Promise.resolve());
  const ended = hosts.filter((_, at) => sockets[at]!.destroyed);
  strangers.close();
  expect(ended).toEqual(["greedy"]);
});

describe("while another connection waits", () => {
  beforeEach(() => void jest.useFakeTimers({ doNotFake: ["nextTick"] }));
  afterEach(() => void jest.useRealTimers());

  // One that never stops sending would hold its place until `strangerMs`.
  test.each([
    [0, 1],
    [1, 2],
    [2, 3],
    [4, 3],
  ])("one that sends something in its first %i graces has %i of them", async (sending, graces) => {
    const [served, waiting] = [{ bytesRead: 0 }, { bytesRead: 0 }];
    const end = jest.fn<void, [Socket]>();
    const strangers = new Strangers({ ...STRANGER_LIMITS, strangers: 1 }, end);
    for (const socket of [served, waiting])
      strangers.enter(socket as Socket, "host", () => Promise.resolve());
    let passed = 0;
    while (end.mock.calls.length === 0) {
      if (passed++ < sending) served.bytesRead++;
      await jest.advanceTimersByTimeAsync(STRANGER_LIMITS.graceMs + 10);
    }
    expect(end.mock.calls[0]![0]).toBe(served);
    expect(passed).toBe(graces);
  });

  // TLS takes the reading over, and the count of the plain socket must still grow.
  test("bytes inside TLS earn a further grace", async () => {
    const pem = (name: string) => readFileSync(`test/support/certificates/${name}.pem`);
    const echo = { serve: (socket: Socket) => void socket.pipe(socket), close: () => Promise.resolve() };
    const port = new ApiPort({
      newLogin: () => ({ isKnown: false }),
      certificates: {
        certificate: pem("node"),
        key: pem("node-key"),
        clientAuthority: undefined,
        needsClientCertificate: false,
      },
      alpn: [],
      limits: { ...STRANGER_LIMITS, connections: 10, strangers: 1 },
      logger: createLogger("silent"),
      load: () => Promise.resolve(echo),
    });
    const address = { host: "127.0.0.1", port: await port.listen("127.0.0.1", 0) };
    const served = connectTls({ ...address, rejectUnauthorized: false });
    await once(served, "secureConnect");
    const waiting = connect(address);
    try {
      await once(port.server, "connection");
      const connections = [];
      for (let grace = 1; grace <= 3; grace++) {
        served.write("x");
        await once(served, "data");
        await jest.advanceTimersByTimeAsync(STRANGER_LIMITS.graceMs + 10);
        connections.push(port.connections);
        if (port.connections < 2) break;
      }
      expect(connections).toEqual([2, 2, 1]);
    } finally {
      for (const socket of [served, waiting]) socket.destroy();
      await port.close();
    }
  });
});
