// Tests a real server over each socket layer, in the cases where the layer matters: a client that ends its side first
// (as `printf … | nc -N` does), large values in both directions, a client that reads slowly, and a stop while
// connections are open.
import { connect } from "node:net";
import { once } from "node:events";
import { encodeCommand } from "../../../../src/formats/resp/index";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RawConnection } from "../../../support/processes/raw-connection";
import { RedisClient } from "../../../support/processes/redis-client";

const MIB = 1024 * 1024;

/** Sends all bytes and ends this side. Returns everything that arrives until the server ends the connection. */
async function sendAndEnd(port: number, bytes: string): Promise<string> {
  const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  let received = "";
  socket.setEncoding("latin1").on("data", (text: string) => {
    received += text;
  });
  socket.end(bytes);
  await once(socket, "close");
  return received;
}

describe.each([
  ["native", 0],
  ["native", 2],
  ["epoll", 0],
  ["net", 0],
])("--socket-layer %s --io-threads %d", (layer, threads) => {
  const directory = temporaryDirectory(`sockets-${layer}`);
  let basalt: BasaltProcess;

  beforeAll(async () => {
    basalt = await BasaltProcess.start({
      directory: directory.path,
      flags: ["--socket-layer", layer, "--io-threads", String(threads)],
    });
  });

  afterAll(async () => {
    await basalt.kill();
    directory.remove();
  });

  test("is the layer that the server reports", async () => {
    const client = await RedisClient.connect(basalt.redisPort);
    expect(await client.send("CONFIG", "GET", "socket-layer")).toEqual(["socket-layer", layer]);
    expect(await client.send("CONFIG", "GET", "io-threads")).toEqual(["io-threads", String(threads + 1)]);
    await client.close();
  });

  test("answers a client that has already ended its side, even if the reply has to wait for the disk", async () => {
    expect(await sendAndEnd(basalt.redisPort, "PING\r\n")).toBe("+PONG\r\n");
    expect(await sendAndEnd(basalt.redisPort, "SET half closed\r\nGET half\r\nINCR n\r\n")).toBe(
      "+OK\r\n$6\r\nclosed\r\n:1\r\n",
    );
    expect(await sendAndEnd(basalt.redisPort, "PING\r\nGET ha")).toBe("+PONG\r\n");
    expect(await sendAndEnd(basalt.redisPort, "")).toBe("");
  });

  test.each([20_000, 900_000])(
    "a GET of %i bytes keeps its place and its value, also for a late reader",
    async (bytes) => {
      const valueOf = (round: number): string => Buffer.alloc(bytes, `value ${round};`).toString("latin1");
      const client = await RedisClient.connect(basalt.redisPort);
      const slow = await RawConnection.open(basalt.redisPort);
      const calls = async (): Promise<unknown> =>
        /cmdstat_get:calls=\d+/.exec(String(await client.send("INFO", "commandstats")))?.[0];
      slow.stopReading();
      let expected = "";
      for (let round = 0; round < 12; round++) {
        await client.send("SET", "page", valueOf(round));
        expect((await client.send("GET", "page")) === valueOf(round)).toBe(true);
        const before = await calls();
        slow.send(Buffer.from(round % 4 === 3 ? "SET other 1\r\nGET page\r\n" : "GET page\r\n"));
        expected += `${round % 4 === 3 ? "+OK\r\n" : ""}$${bytes}\r\n${valueOf(round)}\r\n`;
        while ((await calls()) === before);
      }
      slow.goOnReading();
      await slow.until((received) => received.length >= expected.length);
      expect(slow.received === expected).toBe(true);
      slow.close();
      expect(await client.send("EVAL_RO", "return #redis.call('GET', KEYS[1])", 1, "page")).toBe(bytes);
      expect(await sendAndEnd(basalt.redisPort, "CLIENT REPLY SKIP\r\nGET page\r\n")).toBe("");
      await client.close();
    },
  );

  test("carries large values in both directions, even to a client that reads late", async () => {
    const value = Buffer.alloc(8 * MIB, "0123456789abcdef").toString("latin1");
    const client = await RedisClient.connect(basalt.redisPort);
    expect(await client.send("SET", "large", value)).toBe("OK");
    expect(await client.send("GET", "large")).toBe(value);
    const slow = await RawConnection.open(basalt.redisPort);
    slow.stopReading();
    for (let i = 0; i < 6; i++) slow.send(encodeCommand(["GET", "large"]));
    slow.send(encodeCommand(["PING"]));
    expect(await client.send("PING")).toBe("PONG");
    const reply = `$${value.length}\r\n${value}\r\n`;
    slow.goOnReading();
    await slow.until((received) => received.length >= 6 * reply.length + 7);
    expect(slow.received === reply.repeat(6) + "+PONG\r\n").toBe(true);
    slow.close();
    await client.close();
  });

  test("lets the server stop while connections are idle or have unread replies", async () => {
    const idle = await RawConnection.open(basalt.redisPort);
    const behind = await RawConnection.open(basalt.redisPort);
    behind.stopReading();
    for (let i = 0; i < 20; i++) behind.send(encodeCommand(["GET", "large"]));
    const stopped = basalt.stop();
    await idle.until(() => false);
    expect((await stopped).code).toBe(0);
    behind.close();
  });
});
