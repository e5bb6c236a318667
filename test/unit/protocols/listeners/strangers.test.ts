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
