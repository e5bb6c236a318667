// Connections that have not logged in wait in a bounded queue.
import { Socket } from "node:net";
import { STRANGER_LIMITS } from "../../../../src/protocols/listeners/index";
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
  beforeEach(() => void jest.useFakeTimers());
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
});
