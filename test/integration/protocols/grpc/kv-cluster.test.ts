// Ordered keys on real nodes: calls through a node that does not lead, and a new node that gets all rows by a snapshot.
import { join } from "node:path";
import { eventually } from "../../../support/cluster/deadlines";
import { BasaltProcess, temporaryDirectory } from "../../../support/processes/basalt-process";
import { runBasalt } from "../../../support/processes/command-line";
import { freePorts } from "../../../support/processes/free-ports";
import { KvClient } from "../../../support/processes/kv-client";

const LONGEST_VALUE = "v".repeat(16 * 1024 * 1024);

test("every node takes the longest value, and a node that joins gets versions and intents", async () => {
  const directory = temporaryDirectory("kv-cluster");
  const nodes: BasaltProcess[] = [];
  const clients: KvClient[] = [];
  const addresses = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const basalt = (...words: readonly string[]) => runBasalt(...words, "--address", addresses[0]!);
  const start = async (id: number, ...flags: readonly string[]): Promise<KvClient> => {
    const own = ["--node-id", String(id), "--kv-port", "0", "--write-buffer-bytes", "8MiB", ...flags];
    const node = await BasaltProcess.start({ directory: join(directory.path, String(id)), flags: own });
    nodes.push(node);
    const client = new KvClient(node.ports["kv"]!);
    clients.push(client);
    return client;
  };
  try {
    const members = [1, 2, 3].map((id) => `${id}=${addresses[id - 1]}`).join(",");
    const [first] = await Promise.all(
      [1, 2, 3].map((id) => start(id, "--cluster", members, "--shards", "3")),
    );
    await eventually(20_000, "no put has succeeded", async () => (await first!.put("k", "old")).success);
    // The keys stay in shard 1, of which every node has a copy.
    expect(await basalt("balancer", "off")).toMatchObject({ code: 0 });
    const startTs = await first!.timestamp();
    await first!.put("k", "new");
    const mutations = [{ key: "pending", value: LONGEST_VALUE }];
    expect(await first!.call("TransactionalKV/PreWrite", { startTs, mutations })).toMatchObject({
      errors: [],
    });
    for (const client of clients) {
      expect(await client.put("long", LONGEST_VALUE)).toMatchObject({ success: true });
      expect((await client.get("long")).value?.length).toBe(LONGEST_VALUE.length);
    }
    await eventually(90_000, "a node still has its whole log", async () => {
      expect(await first!.put("long", LONGEST_VALUE)).toMatchObject({ success: true });
      const { output } = await basalt("raft", "status", "--group", "1", "--json");
      const group = JSON.parse(output) as { members: { status: { lastSnapshotIndex: number } }[] };
      return group.members.every(({ status }) => status.lastSnapshotIndex > 0) || undefined;
    });

    const fourth = await start(4, "--grpc-port", addresses[3]!.split(":")[1]!, "--join", addresses[0]!);
    const check = await eventually(30_000, "the replicas differ", async () => {
      const { code, output } = await basalt("raft", "check", "--shard", "1");
      return code === 0 && output.includes("node 4") ? output : undefined;
    });
    expect(check).toContain("All replicas are the same");
    expect(nodes[3]!.output).toContain("snapshot restored");
    expect((await fourth.get("k", startTs)).value).toBe("old");
    expect(await fourth.call("TransactionalKV/Commit", { startTs })).toMatchObject({ success: true });
    expect((await fourth.get("pending")).value?.length).toBe(LONGEST_VALUE.length);
  } finally {
    for (const client of clients) client.close();
    await Promise.all(nodes.map((node) => node.kill()));
    directory.remove();
  }
});
