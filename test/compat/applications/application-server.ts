// The server that an application talks to: a Basalt process for each test file. With BASALT_TEST_NODES=3, it is one node of a cluster.
//
// To see whether the expectations hold for Redis, too, run the tests against redis-server:
//
//   BASALT_TEST_APPLICATIONS=redis npm test -- test/compat/applications
import { TestedServer } from "../../support/cluster/tested-server";
import { ReferenceServer } from "../reference-server";

export interface ApplicationServer {
  readonly port: number;
  readonly url: string;
  stop(): Promise<void>;
}

export async function startApplicationServer(): Promise<ApplicationServer> {
  if (process.env["BASALT_TEST_APPLICATIONS"] === "redis") {
    const reference = await ReferenceServer.start();
    if (reference === undefined) throw new Error("redis-server is not installed");
    return served(reference.port, () => reference.stop());
  }
  const server = await TestedServer.start();
  return served(server.redisPort, async () => {
    const { code } = await server.node.stop();
    await server.close();
    if (code !== 0) throw new Error(`the server did not stop cleanly:\n${server.node.output}`);
  });
}

function served(port: number, stop: () => Promise<void>): ApplicationServer {
  return { port, url: `redis://127.0.0.1:${port}`, stop };
}
