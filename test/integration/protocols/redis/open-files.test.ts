// Connections and RocksDB share the limit on open files. A node that runs out of them stops.
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { RawConnection } from "../../../support/processes/raw-connection";
import { RedisClient } from "../../../support/processes/redis-client";

test("CONFIG SET maxclients cannot give the files of the storage to clients", async () => {
  const directory = temporaryDirectory("open-files");
  const launcher = ["sh", "-c", 'ulimit -n 400; exec "$@"', "sh"];
  const server = await BasaltProcess.start({ directory: directory.path, launcher });
  try {
    const client = await RedisClient.connect(server.redisPort);
    for (const name of ["maxclients", "MAX-CLIENTS"])
      expect(await RawConnection.exchange(server.redisPort, `CONFIG SET ${name} 101\r\nQUIT\r\n`)).toContain(
        "not able to handle the specified number of clients, try with 100",
      );
    for (const value of [50, 100]) expect(await client.send("CONFIG", "SET", "maxclients", value)).toBe("OK");
    // Clients get a quarter of so low a limit.
    for (let clients = 1; clients < 100; clients++)
      expect(await (await RedisClient.connect(server.redisPort)).send("PING")).toBe("PONG");
    expect(await RawConnection.exchange(server.redisPort, "QUIT\r\n")).toBe(
      "-ERR max number of clients reached\r\n",
    );
    expect(await client.send("SAVE")).toBe("OK");
  } finally {
    await server.kill();
    directory.remove();
  }
});
