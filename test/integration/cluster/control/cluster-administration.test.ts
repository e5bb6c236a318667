// Administers a cluster of real processes with `basalt raft`, as a person would.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AdminClient, RaftGroupClient, checkReplicas } from "../../../../src/tools/admin-client/index";
import { withCluster } from "../../../support/cluster/process-cluster";
import { BasaltProcess, REPOSITORY, temporaryDirectory } from "../../../support/processes/basalt-process";
import { freePorts } from "../../../support/processes/free-ports";
import { RedisClient } from "../../../support/processes/redis-client";

const CERTIFICATES = join(REPOSITORY, "test/support/certificates");
const TLS = [
  "--tls-cert",
  join(CERTIFICATES, "node.pem"),
  "--tls-key",
  join(CERTIFICATES, "node-key.pem"),
  "--tls-ca",
  join(CERTIFICATES, "authority.pem"),
];

interface Outcome {
  readonly code: number | null;
  readonly output: string;
}

function raft(...words: string[]): Promise<Outcome> {
  const main = join(REPOSITORY, "build", "src", "cli", "main.js");
  const child = spawn(process.execPath, [main, "raft", ...words, ...TLS]);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
  }
  return new Promise((resolve) => child.once("close", (code) => resolve({ code, output })));
}

test("a cluster with TLS gets a fourth node, compares its replicas, and loses its leader on request", async () => {
  const directory = temporaryDirectory("raft");
  const nodes: BasaltProcess[] = [];
  try {
    const ports = await freePorts(4);
    const addressOf = (id: number): string => `127.0.0.1:${ports[id - 1]}`;
    const start = async (id: number, ...flags: string[]): Promise<void> => {
      const own = ["--node-id", String(id), ...TLS, ...flags];
      nodes.push(await BasaltProcess.start({ directory: join(directory.path, String(id)), flags: own }));
    };
    const members = [1, 2, 3].map((id) => `${id}=${addressOf(id)}`).join(",");
    await Promise.all([1, 2, 3].map((id) => start(id, "--cluster", members, "--replicas", "4")));
    const address = ["--address", addressOf(2)];

    // The command waits for the first election. The node may start later.
    expect(await raft("add", "4", addressOf(4), "learner", ...address)).toEqual({
      code: 0,
      output: "Node 4 is now a learner.\n",
    });
    await start(4, "--join", addressOf(1), "--grpc-port", String(ports[3]));
    expect(await raft("promote", "4", ...address)).toEqual({ code: 0, output: "Node 4 is now a voter.\n" });
    const client = await RedisClient.connect(nodes[0]!.redisPort);
    for (let key = 0; key < 100; key++) expect(await client.send("SET", `key${key}`, "value")).toBe("OK");
    await client.close();

    const check = await raft("check", ...address);
    expect(check.output).toMatch(
      /^(node [1-4]: \d+ rows, digest [0-9a-f]{16}\n){4}All replicas are the same/,
    );
    expect(check.code).toBe(0);

    const before = await raft("status", ...address);
    const leader = /^Node (\d) leads shard 1/.exec(before.output)?.[1] ?? "";
    const other = leader === "1" ? 2 : 1;
    const removed = await raft("remove", leader, "--address", addressOf(other));
    expect(removed.output).toMatch(
      new RegExp(`^Node \\d leads now\\.\nNode ${leader} is no longer a member\\.\n$`),
    );
    const after = await raft("status", "--address", addressOf(other));
    expect(after.output).not.toMatch(new RegExp(`^${leader} `, "m"));
    expect(after.output.match(/follower/g)).toHaveLength(2);
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
    directory.remove();
  }
});

test("a comparison waits for a node that is busy for three seconds, be it the entrance or another member", async () => {
  await withCluster({ shards: 1 }, async (cluster) => {
    const leader = await cluster.leader();
    const follower = (leader % 3) + 1;
    const admin = new AdminClient({ secret: "", tls: undefined });
    try {
      for (const entrance of [follower, leader]) {
        cluster.pause(follower);
        const group = new RaftGroupClient(admin, cluster.addressOf(entrance), 1);
        const [comparison] = await Promise.all([
          checkReplicas(group, [], () => undefined, new Map()),
          sleep(3000).then(() => cluster.resume(follower)),
        ]);
        expect(comparison).toMatchObject({ areSame: true });
      }
    } finally {
      admin.close();
    }
  });
});
