// Tests how connections end, and how latency is measured for commands that wait. Each test covers an earlier bug.
import { ConnectionNode, heldCommand } from "../connection-node";

describe("a lost reply", () => {
  test.each([
    "SELECT 2",
    "HELLO 3",
    "CLIENT SETNAME me",
    "SUBSCRIBE c",
    "MULTI",
    "CLIENT REPLY OFF",
    "RESET",
  ])("a lost reply to %s ends the connection, because the client's state is unknown", (command) => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SET a 1", command);
    node.endTurn();
    node.evaluator.leadership.following();
    expect(client.text()).toMatch(/^-UNKNOWN /);
    expect(client.socket.ended).toBe(true);
  });

  test("a lost reply to EXEC ends the connection only if the transaction changed the client's state", () => {
    for (const [command, ends] of [
      ["SELECT 2", true],
      ["INCR a", false],
    ] as const) {
      const node = new ConnectionNode();
      const client = node.client();
      client.send("MULTI", "SET a 1", command);
      client.send("EXEC");
      node.endTurn();
      node.evaluator.leadership.following();
      node.endTurn();
      expect(client.replies().at(-1)).toMatch(/^-UNKNOWN /);
      expect(client.socket.ended).toBe(ends);
    }
  });

  test("other lost replies leave the connection and its state as they were", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SELECT 2", "SET a 1", "PING", "GET a", "CLIENT GETNAME");
    client.replies();
    node.endTurn();
    node.evaluator.leadership.following();
    expect(client.socket.ended).toBe(false);
    node.lead(2);
    client.send("CLIENT INFO");
    expect(client.replies().at(-1)).toContain(" db=2 ");
  });
});

test("a lost reply that the client did not want causes no error", () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.send("CLIENT REPLY OFF");
  client.send("SET a 1", "GET a");
  node.endTurn();
  node.evaluator.leadership.following();
  expect([client.text(), client.socket.ended]).toEqual(["", false]);
});

test("a read or message after a write waits for that write, even if the write's reply is suppressed", () => {
  const node = new ConnectionNode();
  const listener = node.client();
  listener.send("SUBSCRIBE c");
  listener.replies();
  const client = node.client();
  client.send("CLIENT REPLY SKIP", "SET a 1", "GET a", "PUBLISH c m");
  node.endTurn();
  expect([client.replies(), listener.replies()]).toEqual([[], []]);
  node.settle();
  expect([client.replies(), listener.replies()]).toEqual([["1", 1], [["message", "c", "m"]]]);
});

test("commands on a connection that is ending are read and dropped", () => {
  const node = new ConnectionNode({ outputLimitBytes: 10 });
  const [quits, errs, stopped] = [node.client(), node.client(), node.client()];
  quits.send("QUIT", "PING");
  errs.sendBytes(Buffer.from("*1\r\n:1\r\n"));
  stopped.socket.takesAll = false;
  stopped.send("ECHO long-enough-to-be-over-the-limit", "SET a 1");
  void node.server.database.close();
  for (const client of [quits, errs, stopped]) {
    client.send("SET b 1");
    expect([client.socket.paused, client.socket.ended]).toEqual([false, true]);
  }
  expect(node.evaluator.statistics.operationsTotal).toBe(0);
});

test("a stop answers the commands that have begun and starts no others", async () => {
  const node = new ConnectionNode();
  const client = node.client();
  client.send("SET a 1", "GET a");
  await node.server.database.close();
  client.send("SET b 1");
  expect(client.socket.ended).toBe(false);
  node.settle();
  expect(client.replies()).toEqual(["OK", "1"]);
  expect(client.socket.ended).toBe(true);
});

test("a refused client is disconnected by force if it does not leave", () => {
  const node = new ConnectionNode({ maxClients: 1 });
  node.client();
  const refused = node.client();
  expect([refused.socket.ended, refused.socket.destroyed]).toEqual([true, false]);
  node.scheduler.pass(1000);
  expect(refused.socket.destroyed).toBe(true);
});

describe("latency counts from the arrival of a command", () => {
  test("the latency of a command includes the wait for a load", () => {
    const node = new ConnectionNode({ isInMemory: () => false, hotRowsBytes: 0 });
    const client = node.client();
    client.send("GET a", "PING");
    node.clock.monotonic += 50;
    client.send("PING");
    node.loadAll();
    const { latencyUs } = node.server.table.byFullName("get")!;
    expect([latencyUs.count, latencyUs.sum]).toEqual([1, 50_000]);
  });

  test("the latency of a command includes all its slices", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const client = node.client();
    client.send("HELD");
    node.clock.monotonic += 30;
    client.drain();
    node.clock.monotonic += 40;
    held.ends[0]!("+end\r\n");
    const { latencyUs } = node.server.table.byFullName("held")!;
    expect([latencyUs.count, latencyUs.sum]).toEqual([1, 70_000]);
  });

  test("the latency of a command includes the wait for a pause and for its batch", () => {
    const node = new ConnectionNode();
    node.ask("CLIENT PAUSE 20 WRITE");
    const client = node.client();
    client.send("SET a 1");
    node.clock.monotonic += 20;
    node.scheduler.pass(20);
    node.endTurn();
    node.clock.monotonic += 5;
    node.settle();
    expect(client.replies()).toEqual(["OK"]);
    const { latencyUs } = node.server.table.byFullName("set")!;
    expect([latencyUs.count, latencyUs.sum]).toEqual([1, 25_000]);
  });
});
