// Tests a single client connection: the order of replies, the moment at which each may be sent, the errors after a lost
// leadership, and the reasons to pause a connection. Entries are committed and applied only when a test says so.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { encodeCommand } from "../../../../../src/formats/resp/index";
import { ConnectionNode, heldCommand } from "../connection-node";

const UNKNOWN = expect.stringMatching(/^-UNKNOWN outcome unknown: /);
const TRY_AGAIN = expect.stringMatching(/^-TRYAGAIN /);

describe("a reply waits until the data that it shows are committed", () => {
  test("a SET is answered when it is committed, not when it is proposed, synced or applied", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SET a 1");
    const index = node.propose();
    node.sync();
    expect(client.text()).toBe("");
    node.commit(index);
    expect(client.text()).toBe("+OK\r\n");
    expect(node.appliedIndex).toBeLessThan(index);
  });

  test("a read on its own is answered immediately from committed data", () => {
    const node = new ConnectionNode();
    node.ask("SET a old");
    const [writer, reader] = [node.client(), node.client()];
    writer.send("SET a new");
    node.propose();
    reader.send("GET a");
    expect(reader.text()).toBe("$3\r\nold\r\n");
    node.commitAll();
    reader.send("GET a");
    expect(reader.text()).toBe("$3\r\nnew\r\n");
    expect(writer.text()).toBe("+OK\r\n");
  });

  test("a read after an unanswered write of its connection sees that write and waits with it", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SET a 1");
    node.propose();
    client.send("GET a");
    node.propose();
    expect(client.text()).toBe("");
    node.commitAll();
    expect(client.text()).toBe("+OK\r\n$1\r\n1\r\n");
  });

  test("a pipeline of SET, GET, SET, GET needs one log entry and one network write", () => {
    const node = new ConnectionNode();
    const client = node.client();
    const before = node.group.lastIndex;
    client.send("SET a 1", "GET a", "SET a 2", "GET a");
    node.propose();
    expect(node.group.lastIndex).toBe(before + 1);
    expect(client.writes).toBe(0);
    node.commitAll();
    expect(client.replies()).toEqual(["OK", "1", "OK", "2"]);
    expect(client.writes).toBe(1);
  });

  test("a write sees uncommitted writes of other connections and waits for them", () => {
    const node = new ConnectionNode();
    const [one, other] = [node.client(), node.client()];
    one.send("INCR n");
    const first = node.propose();
    other.send("INCR n");
    node.propose();
    expect(other.text()).toBe("");
    node.commit(first);
    expect(one.replies()).toEqual([1]);
    expect(other.text()).toBe("");
    node.commitAll();
    expect(other.replies()).toEqual([2]);
  });

  test("a refused or ineffective write waits for the uncommitted data that caused this result", () => {
    const node = new ConnectionNode();
    const [one, other] = [node.client(), node.client()];
    one.send("SET a x");
    node.propose();
    other.send("SET a y NX", "INCR a", "DEL b", "HGET a f");
    node.propose();
    expect(other.text()).toBe("");
    node.commitAll();
    expect(other.replies()).toEqual([
      null,
      "-ERR value is not an integer or out of range",
      0,
      "-WRONGTYPE Operation against a key holding the wrong kind of value",
    ]);
  });

  test("replies from several entries are sent in order as each entry is committed", () => {
    const node = new ConnectionNode();
    const client = node.client();
    const indexes = ["SET a 1", "PING", "SET b 2", "GET a", "SET c 3"].map((command) => {
      client.send(command);
      return node.propose();
    });
    expect(client.text()).toBe("");
    node.commit(indexes[0]!);
    expect(client.replies()).toEqual(["OK", "PONG"]);
    node.commit(indexes[2]!);
    expect(client.replies()).toEqual(["OK", "1"]);
    node.commitAll();
    expect(client.replies()).toEqual(["OK"]);
    expect(client.writes).toBe(3);
  });

  test("an expired key that a read finds is deleted through the log, and the read waits for it", () => {
    const node = new ConnectionNode();
    node.ask("SET a 1 PX 100");
    node.clock.wall += 100;
    const client = node.client();
    client.send("GET a");
    expect(client.text()).toBe("");
    const before = node.group.lastIndex;
    expect(node.propose()).toBe(before + 1);
    node.clock.wall -= 1000;
    const other = node.client();
    other.send("SET b 1", "GET a");
    node.propose();
    node.commitAll();
    expect(client.replies()).toEqual([null]);
    expect(other.replies()).toEqual(["OK", null]);
  });
});

describe("after leadership is lost", () => {
  test("only committed writes are answered, and every other reply becomes an error", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SET a 1");
    const first = node.propose();
    client.send("SET b 1", "GET b", "PING");
    node.propose();
    client.send("SET c 1", "GET a");
    node.commit(first);
    expect(client.replies()).toEqual(["OK"]);
    node.evaluator.leadership.following();
    expect(client.replies()).toEqual([UNKNOWN, UNKNOWN, UNKNOWN, TRY_AGAIN, TRY_AGAIN]);
    client.send("SET d 1", "GET a", "PING");
    expect(client.replies()).toEqual([TRY_AGAIN, TRY_AGAIN, "PONG"]);
  });

  test("a read that saw lost writes gets an error instead of their data", () => {
    const node = new ConnectionNode();
    const [writer, reader] = [node.client(), node.client()];
    writer.send("SET a 1");
    node.propose();
    reader.send("INCR b", "GET a");
    node.propose();
    node.evaluator.leadership.following();
    expect(writer.replies()).toEqual([UNKNOWN]);
    expect(reader.replies()).toEqual([UNKNOWN, UNKNOWN]);
  });

  test("if a full batch is refused in the middle of a pipeline, its commands count as not run", () => {
    const node = new ConnectionNode({ maxBatchBytes: 200 });
    const client = node.client();
    client.send("SET x 1");
    node.propose();
    node.group.refuses = true;
    client.send("SET a 1", `SET b ${"x".repeat(300)}`, "PING", "GET a");
    expect(client.replies()).toEqual([UNKNOWN, TRY_AGAIN, TRY_AGAIN, "PONG", TRY_AGAIN]);
    expect(node.evaluator.available).toBe(false);
    node.group.refuses = false;
    node.group.cut(node.group.lastIndex);
    node.lead(2);
    client.send("MGET x a b");
    expect(client.replies()).toEqual([[null, null, null]]);
  });

  test("the reply to a command that takes several turns is completed even if leadership is lost meanwhile", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ commands: [held.spec] });
    const client = node.client();
    client.send("SET a 1", "HELD", "PING");
    node.propose();
    held.write[0]!("*2\r\n$1\r\nx\r\n");
    expect(client.text()).toBe("");
    node.evaluator.leadership.following();
    expect(client.replies()).toEqual([UNKNOWN]);
    held.ends[0]!("$1\r\ny\r\n");
    expect(client.replies()).toEqual([["x", "y"], "PONG"]);
  });

  test("a connection that was paused for waiting replies continues when leadership is lost", () => {
    const node = new ConnectionNode({ outputLimitBytes: 1000 });
    const client = node.client();
    client.send("SET n 0", ...Array.from({ length: 400 }, () => "INCR n"));
    expect(client.socket.paused).toBe(true);
    node.evaluator.leadership.following();
    for (let round = 0; round < 10; round++) node.endTurn();
    expect(client.replies()).toHaveLength(401);
    expect(client.socket.paused).toBe(false);
  });

  test("a callback that waits for the release of a batch hears that it was lost", () => {
    const node = new ConnectionNode();
    const told: string[] = [];
    const session = node.evaluator.beginLatest();
    session.put("\x20k", "v");
    const waiter = { released: () => told.push("released"), lost: () => told.push("lost") };
    node.evaluator.waitFor(node.evaluator.finish(), waiter);
    node.propose();
    expect(told).toEqual([]);
    node.evaluator.leadership.following();
    expect(told).toEqual(["lost"]);
  });
});

describe("a connection ends", () => {
  test("QUIT ends the connection after the earlier replies, and later commands are not run", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.send("SET a 1", "QUIT", "SET a 2");
    node.propose();
    expect(client.socket.ended).toBe(false);
    node.commitAll();
    expect(client.replies()).toEqual(["OK", "OK"]);
    expect(client.socket.ended).toBe(true);
    expect(node.ask("GET a")).toEqual(["1"]);
  });

  test("a protocol error ends the connection after the earlier replies", () => {
    const node = new ConnectionNode();
    const client = node.client();
    client.sendBytes(Buffer.concat([encodeCommand(["SET", "a", "1"]), Buffer.from("*1\r\n+x\r\n")]));
    node.propose();
    expect(client.text()).toBe("");
    node.commitAll();
    expect(client.replies()).toEqual(["OK", "-ERR Protocol error: expected '$', got '+'"]);
    expect(client.socket.ended).toBe(true);
  });

  test("a client that disconnects during a command gets nothing more, and all memory is returned", () => {
    const held = heldCommand("held");
    const node = new ConnectionNode({ hotRowsBytes: 0, isInMemory: () => false, commands: [held.spec] });
    const clients = ["GET a", "HELD", "SET b 1"].map((command) => {
      const client = node.client();
      client.send("PING", command, "PING");
      client.close();
      return client;
    });
    held.ends[0]!("+late\r\n");
    node.loadAll();
    node.settle();
    for (const client of clients) expect(client.replies().slice(1)).toEqual([]);
    expect(node.pool.lentBytes).toBe(0);
    expect(node.server.clients.size).toBe(0);
  });

  test("a client above the maximum number is refused and disconnected", () => {
    const node = new ConnectionNode({ maxClients: 1 });
    node.client();
    const refused = node.client();
    expect(refused.replies()).toEqual(["-ERR max number of clients reached"]);
    expect(refused.socket.ended).toBe(true);
  });
});

test("a command whose effects exceed the limit is refused and leaves nothing behind", () => {
  const node = new ConnectionNode({
    maxEffectsBytes: 16 << 20,
    maxInFlightBytes: 1 << 30,
    commands: [
      {
        name: "large",
        arity: 1,
        flags: ["write"],
        keys: [0, 0, 0],
        categories: [],
        group: "generic",
        function: {
          kind: "evaluated",
          run: ({ session, reply }) => {
            const value = "x".repeat(1 << 20);
            for (let i = 0; i < 17; i++) session.put(`\x20large${i}`, value);
            reply.ok();
          },
        },
      },
    ],
  });
  const client = node.client();
  client.send("SET a 1", "LARGE", "GET a");
  node.settle();
  expect(client.replies()).toEqual([
    "OK",
    expect.stringMatching(/^-ERR The effects of this command exceed/),
    "1",
  ]);
  expect(node.evaluator.beginLatest().get("\x20large0")).toBe(null);
});

test("the replies are the same however the stream is cut", () => {
  const commands = [
    "SET a 1",
    "GET a",
    "INCR a",
    "HSET h f v",
    "HGET h f",
    "NONSENSE x",
    "GET",
    "DEL a h",
    "GET a",
    "ECHO e",
  ];
  const stream = Buffer.concat(commands.map((command) => encodeCommand(command.split(" "))));
  const whole = new ConnectionNode().ask(...commands);
  const seed = Number(process.env["BASALT_KV_SEED"] ?? 1);
  for (let run = seed; run < seed + 50; run++) {
    const random = new SeededRandom(run);
    const node = new ConnectionNode({ isInMemory: () => random.chance(0.7), hotRowsBytes: 0 });
    const client = node.client();
    for (let at = 0; at < stream.length;) {
      const end = Math.min(stream.length, at + random.between(1, 20));
      client.sendBytes(stream.subarray(at, end));
      at = end;
      if (random.chance(0.3)) node.settle();
      if (random.chance(0.3)) node.loadAll();
    }
    for (let round = 0; round < 12; round++) {
      node.loadAll();
      node.settle();
    }
    expect({ run, replies: client.replies() }).toEqual({ run, replies: whole });
  }
});
