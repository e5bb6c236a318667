// Tests all socket layers with real connections on the loopback interface: the calls of a handler, the order of bytes,
// and every way in which a connection can end.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { Worker } from "node:worker_threads";
import { join } from "node:path";
import { SeededRandom } from "../../../../../src/base/primitives/index";
import type { SocketHandler } from "../../../../../src/protocols/redis/sockets/socket-layer";
import { OutputBlockPool } from "../../../../../src/formats/resp/index";
import { EventLoopScheduler } from "../../../../../src/server/process/event-loop";
import { RecordingServer, listenWith, turns, until } from "./recording-sockets";
import type { Behaviour, Client, RecordingHandler } from "./recording-sockets";

const KIB = 1024;
const MIB = 1024 * KIB;
const echo: Behaviour = { chunk: (handler, bytes) => handler.write(bytes) };

function randomBytes(random: SeededRandom, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let i = 0; i < length; i++) bytes[i] = random.below(256);
  return bytes;
}

/** Closes everything and checks that each handler was told once and that all memory was returned. */
async function closeAll(server: RecordingServer, clients: readonly Client[]): Promise<void> {
  const closed = server.close();
  for (const client of clients) client.socket.destroy();
  await closed;
  await until(() => server.handlers.every((handler) => handler.closedTimes > 0));
  expect(server.handlers.map((handler) => handler.closedTimes)).toEqual(server.handlers.map(() => 1));
  expect(server.pool.lentBytes).toBe(0);
}

describe.each(["native", "epoll", "net", "threads"] as const)("the socket layer %s", (layer) => {
  test("a socket knows its own address and that of its client", async () => {
    const server = await RecordingServer.listen(layer);
    const client = await server.client();
    const { socket } = server.handlerOf(client);
    expect(socket.remoteAddress).toBe(`127.0.0.1${client.port}`);
    expect(socket.localAddress).toBe(`127.0.0.1:${server.port}`);
    expect(socket.fileDescriptor).toBeGreaterThan(2);
    expect(socket.bufferedBytes).toBe(0);
    await closeAll(server, [client]);
    expect(socket.fileDescriptor).toBe(-1);
  });

  test("bytes are received and sent in order, in chunks of any size", async () => {
    const random = new SeededRandom(11);
    const server = await RecordingServer.listen(layer, echo);
    const clients = [await server.client(), await server.client(), await server.client()];
    const sent = new Map<Client, Buffer[]>(clients.map((client) => [client, []]));
    for (let round = 0; round < 300; round++) {
      const client = clients[random.below(clients.length)]!;
      const bytes = randomBytes(random, 1 + random.below(random.below(20) === 0 ? 100_000 : 50));
      sent.get(client)!.push(bytes);
      client.socket.write(bytes);
      if (random.below(4) === 0) await turns(1);
    }
    for (const client of clients) {
      const all = Buffer.concat(sent.get(client)!);
      expect((await client.bytes(all.length)).equals(all)).toBe(true);
      // Chunks that a handler keeps must not change later.
      expect(server.handlerOf(client).received.equals(all)).toBe(true);
    }
    await closeAll(server, clients);
  });

  test("small and large writes of one turn stay in order", async () => {
    const random = new SeededRandom(12);
    const server = await RecordingServer.listen(layer);
    const clients = [await server.client(), await server.client()];
    const handlers = clients.map((client) => server.handlerOf(client));
    const sent: Buffer[][] = [[], []];
    for (let turn = 0; turn < 30; turn++) {
      for (let write = 0; write < 20; write++) {
        const to = random.below(2);
        const bytes = randomBytes(random, 1 + random.below(random.below(5) === 0 ? 40 * KIB : 300));
        sent[to]!.push(bytes);
        handlers[to]!.write(bytes);
      }
      await turns(1);
    }
    for (const [at, client] of clients.entries()) {
      const all = Buffer.concat(sent[at]!);
      expect((await client.bytes(all.length)).equals(all)).toBe(true);
    }
    await closeAll(server, clients);
  });

  test("output that a slow client does not read is buffered, counted and finally sent", async () => {
    const server = await RecordingServer.listen(layer);
    const client = await server.client();
    const handler = server.handlerOf(client);
    client.socket.pause();
    await turns(2);
    const all = randomBytes(new SeededRandom(13), 16 * MIB);
    for (let at = 0; at < all.length; at += 128 * KIB) handler.write(all.subarray(at, at + 128 * KIB));
    handler.write("the end");
    await turns();
    const buffered = handler.socket.bufferedBytes;
    expect(buffered).toBeGreaterThan(MIB);
    expect(buffered).toBeLessThanOrEqual(all.length + 7);
    expect(handler.drainedTimes).toBe(0);
    client.socket.resume();
    await client.bytes(all.length + 7);
    await until(() => handler.drainedTimes > 0);
    expect(handler.drainedTimes).toBe(1);
    expect(handler.socket.bufferedBytes).toBe(0);
    expect(client.received.subarray(0, all.length).equals(all)).toBe(true);
    expect(client.received.subarray(all.length).toString()).toBe("the end");
    await closeAll(server, [client]);
  });

  test("a paused connection is not read, so the client cannot send more", async () => {
    const server = await RecordingServer.listen(layer);
    const client = await server.client();
    const handler = server.handlerOf(client);
    handler.socket.pause!();
    const all = randomBytes(new SeededRandom(14), 32 * MIB);
    client.socket.write(all);
    await turns(50);
    expect(client.socket.writableLength).toBeGreaterThan(0);
    expect(handler.receivedBytes).toBeLessThan(256 * KIB);
    handler.socket.resume!();
    await until(() => handler.receivedBytes === all.length);
    expect(handler.received.equals(all)).toBe(true);
    await closeAll(server, [client]);
  });

  test("a handler can pause and resume its connection at every chunk", async () => {
    const server = await RecordingServer.listen(layer, {
      chunk: ({ socket }) => {
        socket.pause!();
        setImmediate(() => socket.resume!());
      },
    });
    const client = await server.client();
    const all = randomBytes(new SeededRandom(15), 4 * MIB);
    client.socket.write(all);
    await until(() => server.handlerOf(client).receivedBytes === all.length);
    expect(server.handlerOf(client).received.equals(all)).toBe(true);
    await closeAll(server, [client]);
  });

  describe("a connection ends", () => {
    test("a connection that the server ends first sends its buffered output", async () => {
      const server = await RecordingServer.listen(layer);
      const client = await server.client();
      const handler = server.handlerOf(client);
      client.socket.pause();
      await turns(2);
      const all = randomBytes(new SeededRandom(16), 8 * MIB);
      handler.write(all);
      handler.write("bye");
      handler.socket.end();
      handler.write("too late");
      await turns();
      expect(handler.closedTimes).toBe(0);
      client.socket.resume();
      await until(() => client.hasEnded);
      expect(client.receivedBytes).toBe(all.length + 3);
      client.socket.end();
      await until(() => handler.closedTimes === 1);
      await closeAll(server, [client]);
    });

    test("a connection that the client ends first gets its answers", async () => {
      const server = await RecordingServer.listen(layer, echo);
      const client = await server.client();
      client.socket.end("PING\r\n");
      await until(() => client.isClosed);
      expect(client.received.toString()).toBe("PING\r\n");
      await until(() => server.handlerOf(client).closedTimes === 1);
      await closeAll(server, [client]);
    });

    test("a handler that wants to know of the client's end can answer later and then end the connection", async () => {
      const server = await RecordingServer.listen(layer, { peerEnded: () => undefined });
      const client = await server.client();
      const handler = server.handlerOf(client);
      client.socket.end("question");
      await until(() => handler.peerEndedTimes === 1);
      await turns();
      expect(client.hasEnded).toBe(false);
      handler.write("answer");
      handler.socket.end();
      await until(() => client.isClosed);
      expect(client.received.toString()).toBe("answer");
      await until(() => handler.closedTimes === 1);
      expect(handler.peerEndedTimes).toBe(1);
      await closeAll(server, [client]);
    });

    test.each(["idle", "paused", "owing", "ended"])(
      "a connection that the client resets while it is %s closes once",
      async (state) => {
        const server = await RecordingServer.listen(layer);
        const client = await server.client();
        const handler = server.handlerOf(client);
        if (state === "owing") {
          client.socket.pause();
          await turns(2);
          handler.write(Buffer.alloc(16 * MIB));
        }
        if (state === "paused") handler.socket.pause!();
        if (state === "ended") handler.socket.end();
        await turns(3);
        client.socket.resetAndDestroy();
        // A paused Node stream does not read, so it notices the reset only after it is resumed.
        if (state === "paused" && layer === "net") handler.socket.resume!();
        await until(() => handler.closedTimes === 1);
        handler.write("nobody is there");
        handler.socket.pause!();
        handler.socket.resume!();
        handler.socket.end();
        handler.socket.destroy();
        await turns(3);
        await closeAll(server, [client]);
      },
    );

    test("a handler can destroy its own connection and is told afterwards", async () => {
      const server = await RecordingServer.listen(layer, {
        chunk: (handler) => {
          handler.write("last words");
          handler.socket.destroy();
          handler.socket.destroy();
          expect(handler.closedTimes).toBe(0);
        },
      });
      const client = await server.client();
      client.socket.write("x");
      await until(() => client.isClosed || client.hasEnded);
      expect(client.received.toString()).toBe("last words");
      await until(() => server.handlerOf(client).closedTimes === 1);
      await closeAll(server, [client]);
    });

    test("a handler can destroy other connections, whose waiting input is then dropped", async () => {
      const others: RecordingHandler[] = [];
      const server = await RecordingServer.listen(layer, {
        chunk: (handler) => {
          for (const other of others) if (other !== handler) other.socket.destroy();
        },
      });
      const clients = [await server.client(), await server.client(), await server.client()];
      others.push(...server.handlers);
      for (const client of clients) client.socket.write("x");
      await until(() => others.filter((handler) => handler.closedTimes === 1).length === 2);
      expect(others.filter((handler) => handler.receivedBytes === 1)).toHaveLength(1);
      await closeAll(server, clients);
    });

    test("a connection can be destroyed after it was ended", async () => {
      const server = await RecordingServer.listen(layer);
      const client = await server.client();
      const handler = server.handlerOf(client);
      handler.socket.end();
      await until(() => client.hasEnded);
      expect(handler.closedTimes).toBe(0);
      handler.socket.destroy();
      await until(() => handler.closedTimes === 1);
      await closeAll(server, [client]);
    });
  });

  test("a thousand connections work at the same time, and so do a thousand more after them", async () => {
    const server = await RecordingServer.listen(layer, echo);
    for (const round of [1, 2]) {
      const clients: Client[] = [];
      for (let i = 0; i < 1000; i++) clients.push(await server.client());
      for (const [i, client] of clients.entries()) client.socket.write(`round ${round}, client ${i}`);
      for (const [i, client] of clients.entries()) {
        const expected = `round ${round}, client ${i}`;
        expect((await client.bytes(expected.length)).toString()).toBe(expected);
      }
      for (const [i, client] of clients.entries()) {
        if (i % 3 === 0) client.socket.end();
        else if (i % 3 === 1) client.socket.resetAndDestroy();
        else server.handlerOf(client).socket.destroy();
      }
      await until(() => server.handlers.every((handler) => handler.closedTimes === 1));
      for (const client of clients) client.socket.destroy();
    }
    await closeAll(server, []);
  });

  test("a listener stops immediately and counts as closed when its last connection has ended", async () => {
    const server = await RecordingServer.listen(layer, echo);
    const client = await server.client();
    let isClosed = false;
    const closed = server.close().then(() => {
      isClosed = true;
    });
    client.socket.write("still here");
    expect((await client.bytes(10)).toString()).toBe("still here");
    expect(isClosed).toBe(false);
    await expect(server.client()).rejects.toMatchObject({ code: "ECONNREFUSED" });
    client.socket.end();
    await closed;
  });

  const nobody = (): SocketHandler => ({
    chunk: () => undefined,
    drained: () => undefined,
    closed: () => undefined,
  });

  test("an address that is in use or not available is refused with the reason", async () => {
    const server = await RecordingServer.listen(layer);
    const { port } = server;
    const pool = new OutputBlockPool();
    await expect(listenWith(layer, "127.0.0.1", port, pool, nobody)).rejects.toMatchObject({
      code: "LISTEN_FAILED",
      message: `Cannot listen on 127.0.0.1:${port}: another process listens there; stop it or choose another port.`,
    });
    await expect(listenWith(layer, "192.0.2.1", 6379, pool, nobody)).rejects.toMatchObject({
      code: "LISTEN_FAILED",
      message: expect.stringMatching(
        /^Cannot listen on 192.0.2.1:6379: listen EADDRNOTAVAIL: address not available 192.0.2.1:6379; choose another address.$/,
      ),
    });
    await closeAll(server, []);
  });

  test("a listener accepts a host name", async () => {
    const listener = await listenWith(layer, "localhost", 0, new OutputBlockPool(), nobody);
    expect(listener.host).toBe("localhost");
    expect(listener.port).toBeGreaterThan(0);
    await listener.close();
  });
});

describe("the native layer", () => {
  test("the native layer limits the bytes that it delivers in one turn", async () => {
    let thisTurn = 0;
    let most = 0;
    const server = await RecordingServer.listen("native", {
      chunk: (_handler, bytes) => {
        if (thisTurn === 0) {
          setImmediate(() => {
            most = Math.max(most, thisTurn);
            thisTurn = 0;
          });
        }
        thisTurn += bytes.length;
      },
    });
    const clients = await Promise.all(Array.from({ length: 20 }, () => server.client()));
    for (const { socket } of server.handlers) socket.pause!();
    for (const client of clients) client.socket.write(Buffer.alloc(MIB));
    await turns();
    for (const { socket } of server.handlers) socket.resume!();
    await until(() => server.handlers.every((handler) => handler.receivedBytes === MIB));
    expect(most).toBeGreaterThan(0);
    expect(most).toBeLessThan(192 * KIB);
    await closeAll(server, clients);
  });

  test("the process ends by itself when the last connection and the listener are closed", async () => {
    const layerPath = join(__dirname, "../../../../../src/protocols/redis/sockets/native-sockets.js");
    const blocksPath = join(__dirname, "../../../../../src/formats/resp/index.js");
    const script = `
      const { connect } = require("node:net");
      const { listenNative } = require(${JSON.stringify(layerPath)});
      const { OutputBlockPool } = require(${JSON.stringify(blocksPath)});
      const scheduler = {
        atTurnEnd: (_, task) => setImmediate(task),
        after: (ms, task) => clearTimeout.bind(null, setTimeout(task, ms)),
      };
      let client;
      const chunk = () => client.destroy();
      const closed = () => listener.close().then(() => console.log("closed"));
      const accept = () => ({ chunk, drained() {}, closed });
      let listener;
      listenNative("127.0.0.1", 0, { pool: new OutputBlockPool(), scheduler, accept }).then((it) => {
        listener = it;
        client = connect(it.port, "127.0.0.1");
        client.write("x");
      });`;
    // A process that does not end is killed, which rejects.
    const { stdout } = await promisify(execFile)(process.execPath, ["-e", script], { timeout: 20_000 });
    expect(stdout).toBe("closed\n");
  });

  test("the native layer does not prevent its worker thread from being terminated", async () => {
    const layerPath = join(__dirname, "../../../../../src/protocols/redis/sockets/native-sockets.js");
    const blocksPath = join(__dirname, "../../../../../src/formats/resp/index.js");
    const worker = new Worker(
      `const { connect } = require("node:net");
      const { parentPort } = require("node:worker_threads");
      const { listenNative } = require(${JSON.stringify(layerPath)});
      const { OutputBlockPool } = require(${JSON.stringify(blocksPath)});
      const scheduler = {
        atTurnEnd: (_, task) => setImmediate(task),
        after: (ms, task) => clearTimeout.bind(null, setTimeout(task, ms)),
      };
      const accept = () => ({ chunk: () => parentPort.postMessage("chunk"), drained() {}, closed() {} });
      listenNative("127.0.0.1", 0, { pool: new OutputBlockPool(), scheduler, accept }).then(({ port }) => {
        connect(port, "127.0.0.1").write("x");
      });`,
      { eval: true },
    );
    const message: unknown = await new Promise((resolve, reject) => {
      worker.once("message", resolve);
      worker.once("error", reject);
    });
    expect(message).toBe("chunk");
    expect(await worker.terminate()).toBe(1);
  });
});

test("a native socket that has ended is closed after ten seconds if its peer stays", async () => {
  const server = await RecordingServer.listen("native");
  const client = await server.client();
  const [handler, after] = [server.handlerOf(client), jest.spyOn(EventLoopScheduler.prototype, "after")];
  handler.socket.end();
  await until(() => client.hasEnded);
  expect(handler.closedTimes).toBe(0);
  after.mock.calls.findLast(([delayMs]) => delayMs === 10_000)![1]();
  await until(() => handler.closedTimes > 0);
  await closeAll(server, [client]);
});

test("a native listener that had no descriptor left accepts its waiting client later", async () => {
  const script = `
    const { RecordingServer } = require(${JSON.stringify(join(__dirname, "recording-sockets"))});
    const { closeSync, openSync } = require("node:fs");
    RecordingServer.listen("native").then(async (server) => {
      const files = [];
      require("node:assert").throws(() => { for (;;) files.push(openSync("/dev/null")); });
      closeSync(files.pop());
      const { prototype } = server.scheduler.constructor;
      const { after } = prototype;
      prototype.after = function (...given) {
        console.log("paused with " + server.handlers.length);
        for (const file of files.splice(0)) closeSync(file);
        return after.apply(this, given);
      };
      await server.client();
      console.log("accepted");
      process.exit();
    });`;
  const { stdout } = await promisify(execFile)("prlimit", ["--nofile=100", process.execPath, "-e", script], {
    timeout: 30_000,
  });
  expect(stdout).toBe("paused with 0\naccepted\n");
});
