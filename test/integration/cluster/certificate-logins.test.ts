// Logins by certificate, and the warning about certificates, on several nodes and cores.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Redis } from "ioredis";
import { eventually } from "../../support/cluster/deadlines";
import { freePort } from "../../support/processes/free-ports";
import { withCluster } from "../../support/cluster/process-cluster";
import { makeAuthority } from "../../support/processes/authority";
import { BasaltProcess, temporaryDirectory } from "../../support/processes/basalt-process";
import { runBasalt } from "../../support/processes/command-line";

const directory = temporaryDirectory("certificate-logins");
const file = (name: string): string => join(directory.path, name);
const clients: Redis[] = [];

beforeAll(() => {
  const issue = makeAuthority(directory.path);
  for (const name of ["node", "ada", "bob"]) issue(name, `/CN=${name}`);
});
afterEach(() => clients.splice(0).forEach((client) => client.disconnect()));
afterAll(() => directory.remove());

function tlsFlags(port: number): string[] {
  const values = {
    port,
    cert: file("node.pem"),
    key: file("node.key"),
    ca: file("ca.pem"),
    "clients-user": "CN",
  };
  return Object.entries(values).flatMap(([name, value]) => [`--redis-tls-${name}`, String(value)]);
}

/** It has one connection, and never a second one. */
function connectAs(name: string, port: number): Redis {
  const [ca, cert, key] = ["ca.pem", `${name}.pem`, `${name}.key`].map((each) => readFileSync(file(each)));
  const tls = { ca, cert, key, servername: "localhost" };
  const options = { tls, enableReadyCheck: false, disableClientInfo: true, protocol: 2 } as const;
  clients.push(new Redis(port, "127.0.0.1", { ...options, retryStrategy: () => null, disconnectTimeout: 0 }));
  return clients.at(-1)!;
}

test("a node that has missed changes of users judges the certificates of its first clients again", async () => {
  const port = await freePort();
  const options = { flagsOf: (node: number) => (node === 3 ? tlsFlags(port) : []) };
  await withCluster(options, async (cluster) => {
    const setUser = async (node: number, ...rules: string[]): Promise<void> => {
      const administrator = await cluster.connect(node);
      await administrator.send("AUTH", "main");
      expect(await administrator.send("ACL", "SETUSER", ...rules)).toBe("OK");
      await administrator.close();
    };
    const first = await cluster.connect(3);
    await first.send("CONFIG", "SET", "requirepass", "main");
    await first.close();
    await setUser(3, "bob", "on", "~*", "+@all");
    await cluster.stop(3);
    await setUser(1, "bob", "off");
    await setUser(1, "ada", "on", "~app:*", "+@all");
    for (const node of [1, 2]) await cluster.kill(node);
    await cluster.start(3);
    const [ada, bob] = [connectAs("ada", port), connectAs("bob", port)];
    await expect(ada.ping()).rejects.toThrow("NOAUTH");
    const revoked = bob.get("app:secret").catch((error: unknown) => error);
    await Promise.all([1, 2].map((node) => cluster.start(node)));
    expect(await revoked).toBeInstanceOf(Error);
    await eventually(30_000, "ada is not logged in", () =>
      ada.set("app:greeting", "hello").catch(() => undefined),
    );
    await expect(ada.get("other")).rejects.toThrow("NOPERM");
    await eventually(30_000, "other nodes do not show the warning", async () => {
      const { output } = await runBasalt("status", "--address", cluster.addressOf(1));
      return output.includes("node 3 has a certificate that expires soon") || undefined;
    });
  });
});

test("with two cores, certificates log in and are watched, and both of the cluster's secrets work", async () => {
  const [port, grpcPort] = [await freePort(), await freePort()];
  const secrets = ["--cluster-secret", "new", "--previous-cluster-secret", "old"];
  const flags = [...tlsFlags(port), ...secrets, "--cores", "2", "--grpc-port", String(grpcPort)];
  const server = await BasaltProcess.start({ directory: file("data"), flags });
  try {
    await connectAs("bob", port).acl("SETUSER", "ada", "on", "~app:*", "+@all");
    for (const ada of Array.from({ length: 6 }, () => connectAs("ada", port))) {
      expect(await ada.mset("app:a", 1, "app:b", 2, "app:c", 3)).toBe("OK");
      await expect(ada.get("other")).rejects.toThrow("NOPERM");
    }
    const statusWith = async (secret: string): Promise<string> =>
      (await runBasalt("status", "--address", `127.0.0.1:${grpcPort}`, "--cluster-secret", secret)).output;
    for (const secret of ["old", "new"])
      await eventually(30_000, "health has no warning", async () =>
        /certificates? that expires? soon/.test(await statusWith(secret)) ? true : undefined,
      );
    expect(await statusWith("third")).toContain("secret is missing or wrong");
    expect(server.output).toContain("--previous-cluster-secret still gives access");
  } finally {
    await server.kill();
  }
});
