// When a node stops, its clients get all their replies before their connections end.
import { drain } from "../../../../../src/protocols/redis/clients/draining";
import type { DrainedConnection } from "../../../../../src/protocols/redis/clients/draining";
import { TestScheduler } from "../../../database/kv/kv-node";
import { ConnectionNode } from "../connection-node";

class TestConnection implements DrainedConnection {
  isBusy = false;
  lastInteractionMs = 0;
  isEnded = false;
  leaves = false;

  leave(): void {
    this.leaves = true;
  }

  finishAndClose(): void {
    this.isEnded = true;
  }
}

async function pass(scheduler: TestScheduler, clock: { nowMs: number }, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed++) {
    clock.nowMs++;
    scheduler.pass(1);
    for (let step = 0; step < 5; step++) await Promise.resolve();
    scheduler.endTurn();
    for (let step = 0; step < 5; step++) await Promise.resolve();
  }
}

test("silent clients are ended, busy ones are waited for", async () => {
  const scheduler = new TestScheduler();
  const time = { nowMs: 1000 };
  const clock = { wallMs: () => time.nowMs, monotonicMs: () => time.nowMs };
  const [silent, busy] = [new TestConnection(), new TestConnection()];
  busy.isBusy = true;
  const connections = new Map([silent, busy].map((each, id) => [id, each]));
  const drained = drain(connections, clock, scheduler);
  await pass(scheduler, time, 20);
  expect([silent, busy].map(({ isEnded }) => isEnded)).toEqual([true, false]);
  expect([silent, busy].map(({ leaves }) => leaves)).toEqual([true, true]);
  connections.delete(0);
  connections.delete(1);
  await pass(scheduler, time, 20);
  await drained;
});

test("a connection ends directly behind a reply, but not in the middle of a transaction", () => {
  const node = new ConnectionNode();
  const client = node.client();
  const ask = (command: string): unknown[] => {
    node.clock.monotonic++;
    client.send(command);
    node.settle();
    return client.replies();
  };
  expect(ask("SET key 1")).toEqual(["OK"]);
  for (const connection of node.server.clients.values()) connection.leave();
  expect(ask("MULTI")).toEqual(["OK"]);
  expect(ask("INCR key")).toEqual(["QUEUED"]);
  expect(client.socket.ended).toBe(false);
  expect(ask("EXEC")).toEqual([[2]]);
  expect(client.socket.ended).toBe(true);
});
