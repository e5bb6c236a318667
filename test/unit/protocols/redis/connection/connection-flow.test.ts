// Tests when a connection stops reading commands, and how it goes on: for loads, congestion and slow clients. Also tests
// replies in parts, and values that arrive in parts.
import { effectsNotProposed } from "../../../../../src/database/kv/index";
import { encodeCommand } from "../../../../../src/formats/resp/index";
import { before } from "../../../../sim/hooks";
import { ConnectionNode, heldCommand } from "../connection-node";

describe("a connection is paused", () => {
  test("a load pauses only its own connection, whose commands then continue in order", () => {
    const memory = { holds: true };
    const node = new ConnectionNode({ hotRowsBytes: 0, isInMemory: () => memory.holds });
    node.ask("SET a 1");
    for (const key of ["x", "y", "z"]) node.ask(`SET ${key} 1`, `GET ${key}`);
    memory.holds = false;
    const [one, other] = [node.client(), node.client()];
    one.send("PING", "GET a", "SET b 2", "GET b");
    expect(one.replies()).toEqual(["PONG"]);
    expect(one.socket.paused).toBe(true);
    one.send("ECHO more");
    other.send("SET c 3");
    node.settle();
    expect(other.replies()).toEqual(["OK"]);
    expect(one.text()).toBe("");
    node.loadAll();
    memory.holds = true;
    node.settle();
    expect(one.replies()).toEqual(["1", "OK", "2", "more"]);
    expect(one.socket.paused).toBe(false);
  });

  test("the rows of a whole pipeline are loaded together", () => {
    const memory = { holds: true };
    const node = new ConnectionNode({ hotRowsBytes: 4000, isInMemory: () => memory.holds });
    const keys = Array.from({ length: 10 }, (_, at) => `k${at}`);
    for (const key of keys) node.ask(`SET ${key} ${key}!`);
    for (let at = 0; at < 30; at++) node.ask(`SET other${at} ${"x".repeat(500)}`, `GET other${at}`);
    memory.holds = false;
    const client = node.client();
    client.send(...keys.slice(2).map((key) => `GET ${key}`), "SET k11 1", "MGET k0 k1");
    node.loadAll();
    node.settle();
    expect(client.replies()).toEqual([...keys.slice(2).map((key) => `${key}!`), "OK", ["k0!", "k1!"]]);
    expect(node.evaluator.statistics.loadsTotal).toBe(1);
  });

  test("a read is repeated after at most three loads and may then block", () => {
    const node = new ConnectionNode({ hotRowsBytes: 0, isInMemory: () => false });
    const client = node.client();
    // As if each load were overtaken by a write.
    node.evaluator.overlay.cache.forgot(Number.MAX_SAFE_INTEGER);
    client.send("GET a");
    expect(client.text()).toBe("");
    node.loadAll();
    expect(node.evaluator.statistics.loadsTotal).toBe(3);
    expect(client.replies()).toEqual([null]);
  });

  test("a command that takes several turns pauses only its own connection, whose commands then continue in order", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const [one, other] = [node.client(), node.client()];
    one.send("SET a 1", "HELD", "GET a", "HELD");
    other.send("SET b 1");
    node.settle();
    expect(other.replies()).toEqual(["OK"]);
    expect(one.replies()).toEqual(["OK"]);
    expect(one.socket.paused).toBe(true);
    held.ends[0]!("+first\r\n");
    expect(one.replies()).toEqual(["first", "1"]);
    held.ends[1]!("+second\r\n");
    expect(one.replies()).toEqual(["second"]);
    expect(one.socket.paused).toBe(false);
  });

  test("the reply to a command that takes several turns waits for the batch that its command names at the end", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const client = node.client();
    client.send("HELD", "PING");
    node.evaluator.beginLatest().fixTime();
    held.ends[0]!("+slow\r\n", node.evaluator.finish());
    expect(client.text()).toBe("");
    node.settle();
    expect(client.replies()).toEqual(["slow", "PONG"]);
  });

  test("congestion pauses a connection until enough batches are applied", () => {
    const node = new ConnectionNode({ maxBatchBytes: 500, maxInFlightBytes: 2000 });
    const client = node.client();
    const commands = Array.from({ length: 100 }, (_, i) => `SET k${i} ${"x".repeat(100)}`);
    client.send(...commands, "GET k99");
    expect(node.evaluator.congested).toBe(true);
    expect(client.socket.paused).toBe(true);
    const proposed = node.group.lastIndex;
    node.settle();
    expect(node.group.lastIndex).toBeGreaterThan(proposed);
    for (let round = 0; round < 50; round++) node.settle();
    expect(client.replies()).toEqual([...commands.map(() => "OK"), "x".repeat(100)]);
    expect(node.evaluator.congested).toBe(false);
    expect(client.socket.paused).toBe(false);
  });

  test("commands that only read are answered during congestion", () => {
    const node = new ConnectionNode({ maxBatchBytes: 500, maxInFlightBytes: 2000 });
    node.ask("SET a 1");
    node.client().send(...Array.from({ length: 100 }, (_, i) => `SET k${i} ${"x".repeat(100)}`));
    expect(node.evaluator.congested).toBe(true);
    const client = node.client();
    client.send("PING", "GET a", "SET a 2", "PING");
    expect(client.replies()).toEqual(["PONG", "1"]);
    for (let round = 0; round < 50; round++) node.settle();
    expect(client.replies()).toEqual(["OK", "PONG"]);
  });

  test("the commands of a client that does not take its replies wait, so that little output is buffered", () => {
    const node = new ConnectionNode({ outputLimitBytes: 1000 });
    node.ask(`SET a ${"x".repeat(400)}`);
    const client = node.client();
    client.socket.takesAll = false;
    client.send(...Array.from({ length: 20 }, () => "GET a"), "PING");
    expect(client.socket.bufferedBytes).toBeLessThan(2000);
    let replies = 0;
    for (let round = 0; round < 20; round++) {
      client.drain();
      replies += client.replies().length;
      expect(client.socket.bufferedBytes).toBeLessThan(2000);
    }
    expect(replies).toBe(21);
    expect(client.socket.paused).toBe(false);
  });

  describe("many clients that do not take their replies", () => {
    const [LIMIT, GETS] = [2 ** 20, 200];
    function crowd() {
      const node = new ConnectionNode({ outputLimitBytes: LIMIT });
      node.ask(`SET a ${"x".repeat(10_000)}`);
      const slowClient = () => {
        const client = node.client();
        client.socket.takesAll = false;
        client.send(...Array.from({ length: GETS }, () => "GET a"));
        return client;
      };
      return { slowClient, clients: Array.from({ length: 20 }, slowClient) };
    }

    test("share a limit, and get all replies when they read again", () => {
      const { clients, slowClient } = crowd();
      expect(clients.reduce((sum, { socket }) => sum + socket.bufferedBytes, 0)).toBeLessThan(4 * LIMIT);
      clients.shift()!.close();
      for (const client of clients.reverse()) {
        while (client.socket.bufferedBytes > 0) client.drain();
        expect(client.replies()).toHaveLength(GETS);
      }
      for (const next of [slowClient(), slowClient()])
        expect(next.socket.bufferedBytes).toBeGreaterThanOrEqual(LIMIT);
    });

    test("do not stop one that sends a long pipeline before it reads", () => {
      const client = crowd().clients.at(-1)!;
      client.send(`ECHO ${"x".repeat(2 * LIMIT)}`);
      expect(client.socket.paused).toBe(false);
      while (client.socket.bufferedBytes > 0) client.drain();
      expect(client.replies()).toHaveLength(GETS + 1);
    });
  });

  test("a long pipeline is not paused while the kernel takes all replies", () => {
    const node = new ConnectionNode({ outputLimitBytes: 1000 });
    node.ask(`SET a ${"x".repeat(400)}`);
    const client = node.client();
    client.send(...Array.from({ length: 20 }, () => "GET a"), "PING");
    expect(client.replies()).toHaveLength(21);
  });

  test("a connection is paused while many replies wait for their batch", () => {
    const node = new ConnectionNode({ outputLimitBytes: 1000 });
    const client = node.client();
    client.send("SET n 0", ...Array.from({ length: 300 }, () => "INCR n"));
    expect(client.socket.paused).toBe(true);
    let replies: unknown[] = [];
    for (let round = 0; round < 5; round++) {
      node.settle();
      node.endTurn();
      replies = [...replies, ...client.replies()];
    }
    expect(replies).toEqual(["OK", ...Array.from({ length: 300 }, (_, i) => i + 1)]);
    expect(client.socket.paused).toBe(false);
  });
});

describe("a reply in parts", () => {
  const next = (): void => undefined;

  test("each part is sent after the earlier replies and without waiting for the next part", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const client = node.client();
    client.send("SET a 1", "HELD", "PING");
    node.propose();
    held.send[0]!("*3\r\n$1\r\na\r\n", next);
    expect(client.text()).toBe("");
    node.commitAll();
    expect(client.text()).toBe("+OK\r\n");
    held.send[0]!("$1\r\nb\r\n", next);
    expect(client.text()).toBe("*3\r\n$1\r\na\r\n$1\r\nb\r\n");
    held.ends[0]!("$1\r\nc\r\n");
    expect(client.text()).toBe("$1\r\nc\r\n+PONG\r\n");
  });

  test("the next part waits for a slow client, but not for one that has disconnected", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec], outputLimitBytes: 10 });
    const [slow, leaving] = [node.client(), node.client()];
    let goesOn = 0;
    for (const client of [slow, leaving]) {
      client.socket.takesAll = false;
      client.send("HELD");
    }
    held.send[0]!("*2\r\n$10\r\n0123456789\r\n", () => goesOn++);
    held.send[1]!("*2\r\n$10\r\n0123456789\r\n", () => goesOn++);
    expect(goesOn).toBe(0);
    slow.drain();
    expect(goesOn).toBe(1);
    leaving.close();
    expect(goesOn).toBe(2);
    held.ends[0]!("$1\r\nx\r\n");
    slow.drain();
    expect(slow.replies()).toEqual([["0123456789", "x"]]);
    held.ends[1]!("");
    leaving.socket.take();
    expect(node.pool.lentBytes).toBe(0);
  });

  test("a reply that cannot be completed breaks the connection, because an error would look like a part of it", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const [one, other] = [node.client(), node.client()];
    for (const client of [one, other]) client.send("HELD", "PING");
    held.send[0]!("*2\r\n$1\r\na\r\n", next);
    held.send[1]!("*2\r\n$1\r\na\r\n", next);
    // The first command left out an expired key, so the rest of its reply waits until this time is logged …
    node.evaluator.beginLatest().fixTime();
    held.ends[0]!("$1\r\nb\r\n", node.evaluator.finish());
    node.propose();
    node.evaluator.leadership.following();
    // … and the second one finds that it can no longer log the time.
    held.ends[1]!("$1\r\nb\r\n", effectsNotProposed);
    for (const client of [one, other]) {
      expect(client.socket.destroyed).toBe(true);
      expect(client.text()).toBe("*2\r\n$1\r\na\r\n");
      client.close();
    }
    expect(node.pool.lentBytes).toBe(0);
  });
});

test("chunks that arrive while a connection is paused are read in order", () => {
  const held = heldCommand("held");
  const node = new ConnectionNode({ commands: [held.spec] });
  const client = node.client();
  const stream = Buffer.concat(["first", "second"].map((word) => encodeCommand(["ECHO", word])));
  client.send("HELD", "HELD");
  client.sendBytes(stream.subarray(0, 20));
  // The second HELD is the last command of its chunk, and another chunk is already waiting.
  held.ends[0]!("+held\r\n");
  client.sendBytes(stream.subarray(20));
  held.ends[1]!("+held\r\n");
  expect(client.replies()).toEqual(["held", "held", "first", "second"]);
});

test("the socket learns how much of a large value is still to come, and then expects another one", () => {
  const client = new ConnectionNode().client();
  const value = "x".repeat(200_000);
  const request = encodeCommand(["ECHO", value]);
  client.sendBytes(request.subarray(0, 50_000));
  client.sendBytes(request.subarray(50_000, 100_000));
  // The last 50,000 bytes fit into an ordinary chunk.
  client.sendBytes(request.subarray(100_000, 150_000));
  client.sendBytes(request.subarray(150_000));
  expect(client.socket.expected).toEqual([
    request.length - 50_000,
    request.length - 100_000,
    2 * request.length,
  ]);
  expect(client.replies()).toEqual([value]);
});

test.each([true, false])(
  "a client that is closed within a command gives its block back (row in memory: %s)",
  (isInMemory) => {
    const memory = { holds: true };
    const node = new ConnectionNode({ hotRowsBytes: 0, isInMemory: () => memory.holds });
    for (const key of ["a", "x", "y", "z"]) node.ask(`SET ${key} 1`, `GET ${key}`);
    memory.holds = isInMemory;
    const client = node.client();
    const close = jest.fn().mockImplementationOnce(() => client.close());
    before(node.evaluator, "finish", close);
    client.send("INCR a");
    node.settle();
    node.loadAll();
    expect(close).toHaveBeenCalled();
    expect(node.pool.lentBytes).toBe(0);
  },
);
