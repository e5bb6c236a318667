// The image listens on `::`, which must serve both families of addresses.
import { networkInterfaces } from "node:os";
import { listeningHost } from "../../../../src/base/config/advertised-host";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { runBasalt } from "../../../support/processes/command-line";
import { RedisClient } from "../../../support/processes/redis-client";

const LOOPBACKS = Object.values(networkInterfaces()).flatMap(
  (each) => each?.filter(({ internal }) => internal) ?? [],
);
const HOSTS = LOOPBACKS.some(({ address }) => address === "::1") ? ["127.0.0.1", "[::1]"] : ["127.0.0.1"];

test("without IPv6, the ports open for IPv4", () => {
  expect(listeningHost("::", () => LOOPBACKS.filter(({ family }) => family === "IPv4"))).toBe("0.0.0.0");
});

test.each(["native", "net"])("with the socket layer %s, each client has its own address", async (layer) => {
  const directory = temporaryDirectory("dual-stack");
  const flags = [
    "--host",
    "::",
    "--advertise-host",
    "127.0.0.1",
    "--socket-layer",
    layer,
    "--grpc-port",
    "0",
    "--cluster-secret",
    "secret",
  ];
  const server = await BasaltProcess.start({ directory: directory.path, metricsPort: "0", flags });
  try {
    for (const host of HOSTS) {
      const client = await RedisClient.connect(server.redisPort, host.replace(/[[\]]/g, ""));
      expect(await client.send("CLIENT", "INFO")).toContain(` addr=${host}:`);
      await client.close();
      expect((await fetch(`http://${host}:${server.ports["routerMetrics"]}/health`)).status).toBe(200);
      const address = `${host}:${server.ports["grpc"]}`;
      expect(
        await runBasalt("nodes", "list", "--address", address, "--cluster-secret", "secret"),
      ).toMatchObject({ code: 0 });
    }
  } finally {
    await server.kill();
    directory.remove();
  }
});
