// A node that was down while a password changed must not let the old one reach current data. Its clients arrive before any other node answers.
// The others are paused and not killed, because a start on a slow machine can take longer than an HTTP request waits.
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { freePort } from "../../support/processes/free-ports";

const basic = (password: string) => `Basic ${Buffer.from(`default:${password}`).toString("base64")}`;

async function changeWhileDown(cluster: ProcessCluster, change: readonly string[], password?: string) {
  await cluster.kill(3);
  const client = await cluster.connect(1);
  if (password !== undefined) await client.send("AUTH", password);
  expect(await client.send("SET", "secret", "s")).toBe("OK");
  expect(await client.send(...change)).toBe("OK");
  await client.close();
  for (const node of [1, 2]) cluster.pause(node);
  await cluster.start(3);
}

const resumeOthers = (cluster: ProcessCluster) => [1, 2].forEach((node) => cluster.resume(node));

test("clients without a password wait for the users, and are then refused on every port", async () => {
  const [router, dynamodb] = [await freePort(), await freePort()];
  const ports = ["--router-port", String(router), "--dynamodb-port", String(dynamodb)];
  await withCluster({ flagsOf: (node) => (node === 3 ? ports : []) }, async (cluster) => {
    await changeWhileDown(cluster, ["CONFIG", "SET", "requirepass", "new"]);
    const [reader, writer] = [await cluster.connect(3), await cluster.connect(3)];
    expect(await reader.send("PING")).toBe("PONG");
    const execute = (headers: Record<string, string>) =>
      fetch(`http://127.0.0.1:${router}/v1/execute`, {
        method: "POST",
        headers,
        body: '{"query": "GET secret"}',
      });
    const answers = Promise.all([
      reader.send("GET", "secret"),
      writer.send("ACL", "SETUSER", "eve", "on", "nopass"),
      execute({}).then(({ status }) => status),
      execute({ authorization: basic("new") }).then(({ status }) => status),
      fetch(`http://127.0.0.1:${dynamodb}/`, {
        method: "POST",
        headers: { "x-amz-target": "DynamoDB_20120810.ListTables" },
        body: "{}",
      }).then(({ status }) => status),
    ]);
    resumeOthers(cluster);
    const refused = { message: expect.stringContaining("NOAUTH") };
    expect(await answers).toEqual([refused, refused, 401, 200, 400]);
    await Promise.all([reader.close(), writer.close()]);
  });
});

test("a login with a revoked password ends, and one with a valid password goes on", async () => {
  await withCluster({}, async (cluster) => {
    const administrator = await cluster.connect(3);
    for (const name of ["ada", "bob"])
      await administrator.send("ACL", "SETUSER", name, "on", ">old", "~*", "+@all");
    await administrator.close();
    await cluster.caughtUp(3);
    // A clean stop stores the users.
    await cluster.stop(3);
    await cluster.start(3);
    await changeWhileDown(cluster, ["ACL", "SETUSER", "ada", "resetpass", ">new"]);
    const [ada, bob] = [await cluster.connect(3), await cluster.connect(3)];
    expect([await ada.send("AUTH", "ada", "old"), await bob.send("AUTH", "bob", "old")]).toEqual([
      "OK",
      "OK",
    ]);
    const answers = Promise.allSettled([ada.send("GET", "secret"), bob.send("GET", "secret")]);
    resumeOthers(cluster);
    expect(await answers).toMatchObject([{ status: "rejected" }, { value: "s" }]);
    await bob.close();
  });
});
