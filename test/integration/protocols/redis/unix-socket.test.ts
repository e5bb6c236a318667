// Redis clients on a Unix socket.
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { BasaltProcess } from "../../../support/processes/basalt-process";
import { CoreServers, send } from "../../../support/processes/core-servers";
import { RedisClient } from "../../../support/processes/redis-client";

let servers: CoreServers;
beforeEach(() => {
  servers = new CoreServers();
});
afterEach(() => servers.remove());

test.each([1, 2])(
  "with %i cores, its clients are local ones of the whole server, and the file ends with the server",
  async (cores) => {
    const path = servers.pathOf("redis.sock");
    const server = await servers.start("1", cores, "--unix-socket", path, "--unix-socket-mode", 770);
    expect(statSync(path).mode & 0o777).toBe(0o770);
    const [one, other] = [await RedisClient.connect(path), await RedisClient.connect(path)];
    const value = "v".repeat(2 ** 20);
    expect(await one.send("SET", "k", value)).toBe("OK");
    expect((await other.send("GET", "k")) === value).toBe(true);
    expect(await send(server, "STRLEN", "k")).toBe(String(value.length));
    const lines = String(await one.send("CLIENT", "LIST")).split("\n");
    expect(
      lines.filter((line) => line.includes(` addr=${path}:0 laddr=${path}:0 `) && line.includes(" flags=U ")),
    ).toHaveLength(2);
    expect(await one.send("CONFIG", "GET", "unixsocket")).toEqual(["unixsocket", path]);
    expect(await one.send("CONFIG", "GET", "unixsocketperm")).toEqual(["unixsocketperm", "770"]);
    expect(await one.send("INFO", "server")).toContain(`name=unix,bind=${path}\r\n`);
    expect(await one.send("CLUSTER", "NODES")).toContain(" 127.0.0.1:");

    await one.send("CONFIG", "SET", "requirepass", "main");
    const stranger = await RedisClient.connect(path);
    expect(await stranger.send("GET", "k")).toMatchObject({ code: "NOAUTH" });
    expect(await server.stop()).toMatchObject({ code: 0 });
    await Promise.all([one.closed, other.closed, stranger.closed]);
    expect(existsSync(path)).toBe(false);
  },
);

test("the socket of a killed server is replaced, but neither a live one nor another file", async () => {
  const [path, file] = [servers.pathOf("redis.sock"), servers.pathOf("notes")];
  await (await servers.start("1", 1, "--unix-socket", path)).kill();
  expect(statSync(path).mode & 0o777).toBe(0o700);
  await servers.start("1", 1, "--unix-socket", path);
  writeFileSync(file, "precious");
  for (const [taken, cause] of [
    [path, "another process listens there"],
    [file, "a file of another kind"],
    [`${file}s/redis.sock`, "no such file or directory"],
    ["x".repeat(108), "at most 107 bytes"],
  ] as const) {
    const refused = await BasaltProcess.startRefused(servers.options("2", 1, "--unix-socket", taken));
    expect(refused).toMatchObject({ code: 1, output: expect.stringContaining(cause) as unknown });
  }
  expect(readFileSync(file, "utf8")).toBe("precious");
  const client = await RedisClient.connect(path);
  expect(await client.send("PING").finally(() => client.close())).toBe("PONG");
});
