// What the owner of a node can rely on: a way back in without a password, and an audit log that survives a crash.
import { chmodSync, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createHash } from "node:crypto";
import { RESET_PASSWORD } from "../../../../../src/cli/reset-password";
import { ReplyError } from "../../../../../src/formats/resp/index";
import { eventually } from "../../../../support/cluster/deadlines";
import { withCluster } from "../../../../support/cluster/process-cluster";
import { BasaltProcess, temporaryDirectory } from "../../../../support/processes/basalt-process";
import { RedisClient } from "../../../../support/processes/redis-client";
import { ManagerClient } from "./manager-client";
import { runnerOf } from "../../../../unit/cli/runner";

const runResetPassword = runnerOf("reset-password", RESET_PASSWORD);

const directory = temporaryDirectory("owner");
const flags = ["--manager-port", "0", "--requirepass", "forgotten"];
let server: BasaltProcess | undefined;

afterEach(() => server?.kill());
afterAll(() => directory.remove());

async function reset(dataDir: string, ...words: string[]): Promise<string> {
  let text = "";
  const print = (more: string): void => {
    text += more;
  };
  const code = await runResetPassword([...words, "--data-dir", dataDir], {
    environment: {},
    print,
    complain: print,
  });
  return `${code} ${text.trimEnd()}`;
}

async function ask(port: number, ...commands: (string | string[])[]): Promise<string[]> {
  const client = await RedisClient.connect(port);
  const replies: string[] = [];
  for (const command of commands) {
    const reply = await client.send(...(Array.isArray(command) ? command : command.split(" ")));
    replies.push(reply instanceof ReplyError ? reply.message : String(reply));
  }
  await client.close();
  return replies;
}

test("a password is reset on a running node, or at its next start", async () => {
  const data = join(directory.path, "alone");
  expect(await reset(data, "default")).toMatch(/^1 .* is not the data directory of a node/);
  server = await BasaltProcess.start({ directory: data, flags });
  const earlier = await ManagerClient.logIn(server.ports["manager"]!, "default", "forgotten");
  await ask(server.redisPort, "AUTH forgotten", "ACL SETUSER default off");
  expect(await reset(data, "nobody")).toBe("1 There is no user nobody.");
  const [, password = ""] =
    /^0 The user default now has the password:\n(\S{32})$/.exec(await reset(data, "default")) ?? [];
  expect(await ask(server.redisPort, "AUTH forgotten", `AUTH ${password}`)).toEqual([
    expect.stringContaining("WRONGPASS"),
    "OK",
  ]);
  expect(await earlier.status("GET", "/nodes")).toBe(401);
  await server.kill();

  expect(await reset(data, "default", "--new-password", "pässword", "--wait", "0")).toMatch(
    /^1 .* as soon as it runs/s,
  );
  server = await BasaltProcess.start({ directory: data, flags });
  await eventually(
    10_000,
    "the request stays",
    () => !existsSync(join(data, "password-reset.json")) || undefined,
  );
  const admin = await ManagerClient.logIn(server.ports["manager"]!, "default", "pässword");
  const entry = { user: "(owner)", via: "cli", resource_id: "default" };
  expect(await admin.audit("action=user.reset_password&success=true")).toMatchObject([entry, entry]);
});

test("a request in the frozen format counts, but not while other users can write to it", async () => {
  const data = join(directory.path, "shared");
  const request = join(data, "password-reset.json");
  const node = await BasaltProcess.start({ directory: data, flags });
  server = node;
  const sha256 = createHash("sha256").update("new").digest("hex");
  writeFileSync(request, "");
  chmodSync(request, 0o666);
  writeFileSync(request, `{"format":1,"id":"7","user":"default","sha256":"${sha256}"}`);
  await eventually(10_000, "no warning", () => node.output.includes("may own the file") || undefined);
  expect(await ask(node.redisPort, "AUTH forgotten")).toEqual(["OK"]);
  chmodSync(request, 0o600);
  await eventually(10_000, "the request stays", () => !existsSync(request) || undefined);
  expect(await ask(node.redisPort, "AUTH new")).toEqual(["OK"]);
});

test("flushes are in the audit log, also if the node is killed right after its reply", async () => {
  const options = { directory: join(directory.path, "flushed"), flags: [...flags, "--shards", "2"] };
  server = await BasaltProcess.start(options);
  const script = ["EVAL", "return redis.call('FLUSHDB')", "0"];
  await ask(
    server.redisPort,
    "AUTH forgotten",
    "SELECT 3",
    script,
    "MULTI",
    "SWAPDB 1 2",
    "SELECT 5",
    "SELECT 99",
    "FLUSHDB",
    "SELECT 3",
    "EXEC",
    "FLUSHDB ASYNC",
    "FLUSHALL",
  );
  await server.kill();
  server = await BasaltProcess.start(options);
  const admin = await ManagerClient.logIn(server.ports["manager"]!, "default", "forgotten");
  expect(await admin.audit("action=database")).toMatchObject([
    { action: "database.flush_all", user: "default", via: "redis", ip: "127.0.0.1", success: true },
    { action: "database.flush", resource_id: "3" },
    { action: "database.flush", resource_id: "5" },
    { action: "database.swap", resource_id: "1 2" },
    { action: "database.flush", resource_id: "3", detail: "in a script" },
  ]);
});

test("in a cluster, a reset on any node reaches all, and a forwarded flush has one entry", () =>
  withCluster({ flags: ["--manager-port", "0"] }, async (cluster) => {
    const nodes = [1, 2, 3].map((id) => cluster.processOf(id));
    for (const [at, node] of nodes.entries()) {
      expect(await reset(cluster.directoryOf(at + 1), "default", "--new-password", `word${at}`)).toMatch(
        /^0 /,
      );
      for (const { redisPort } of nodes) expect(await ask(redisPort, `AUTH word${at}`)).toEqual(["OK"]);
      expect(await ask(node.redisPort, `AUTH word${at}`, "FLUSHALL", "DBSIZE")).toEqual(["OK", "OK", "0"]);
    }
    const admin = await ManagerClient.logIn(nodes[0]!.ports["manager"]!, "default", "word2");
    expect(await admin.audit("action=user.reset_password")).toHaveLength(3);
    expect(await admin.audit("action=database")).toHaveLength(3);
  }));
