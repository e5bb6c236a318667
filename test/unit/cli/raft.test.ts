// `basalt raft` against real gRPC ports. Behind them are fake nodes.
import { RAFT } from "../../../src/cli/raft/raft";
import { RaftState } from "../../../src/base/primitives/index";
import type { StatusResponse } from "../../../src/cluster/control/index";
import type { Answer } from "../../../src/cluster/peers/index";
import { ClusterCalls } from "../../../src/tools/admin-client/index";
import { FakeAdministration, FakeReplicas, startAdminNode } from "../protocols/grpc/admin-node";
import { stopNodes } from "../cluster/peers/linked-node";
import { runnerOf } from "./runner";

const runRaft = runnerOf("raft", RAFT);

const SECRET = "hush";

/** The nodes share what they know: the members, and who leads. */
class FakeCluster {
  readonly nodes: {
    readonly node: FakeAdministration;
    readonly replicas: FakeReplicas;
    readonly address: string;
  }[] = [];
  leader = 1;
  learners: readonly number[] = [];
  /** Members whose processes are gone. */
  readonly lost = new Map<number, string>();

  static async start(size: number): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (let id = 1; id <= size; id++) {
      const node = new FakeAdministration();
      node.status = () => ({ value: cluster.statusOf(id) });
      node.members = () => ({
        value: {
          servers: cluster.members.map(({ id, address, isVoter }) => ({
            id: String(id),
            address,
            suffrage: isVoter ? "voter" : "learner",
          })),
        },
      });
      node.transfer = async (...given) => {
        node.asked.push(["transfer", ...given]);
        cluster.leader = 2;
        return { value: 2 };
      };
      const replicas = new FakeReplicas();
      const { address } = await startAdminNode(node, SECRET, {}, replicas);
      cluster.nodes.push({ node, replicas, address });
    }
    return cluster;
  }

  addressOf(id: number): string {
    return this.lost.get(id) ?? this.nodes[id - 1]?.address ?? "";
  }

  private get members() {
    const ids = [...this.nodes.keys()].map((index) => index + 1);
    return [...ids, ...this.lost.keys()].map((id) => ({
      id,
      address: this.addressOf(id),
      isVoter: !this.learners.includes(id),
    }));
  }

  private statusOf(id: number): StatusResponse {
    return {
      state: id === this.leader ? RaftState.leader : RaftState.follower,
      leaderId: this.leader === 0 ? "" : String(this.leader),
      fsmPending: 10 * (id - 1),
      leaderAddress: this.addressOf(this.leader),
      term: 7,
      commitIndex: 1200,
      appliedIndex: 1200 - 10 * (id - 1),
      lastLogIndex: 1200,
      lastSnapshotIndex: 0,
      numPeers: 2,
      lastContactNanos: 0,
      configurationIndex: 3,
      pendingConfChange: false,
    };
  }

  /** Runs a command through the node `id`. */
  async run(id: number, ...words: string[]): Promise<{ code: number; printed: string; complaints: string }> {
    const outcome = { code: -1, printed: "", complaints: "" };
    outcome.code = await runRaft([...words, "--address", this.addressOf(id)], {
      environment: { BASALT_CLUSTER_SECRET: SECRET },
      print: (text) => {
        outcome.printed += text;
      },
      complain: (sentence) => {
        outcome.complaints += sentence;
      },
    });
    return outcome;
  }

  /** What each node was asked to change. */
  get asked(): readonly unknown[] {
    return this.nodes.map(({ node }) => node.asked);
  }
}

afterEach(stopNodes);

test("status shows every member, from any node", async () => {
  const cluster = await FakeCluster.start(3);
  cluster.learners = [3];
  cluster.lost.set(4, "127.0.0.1:1");
  const { code, printed, complaints } = await cluster.run(2, "status");
  expect({ code, complaints }).toEqual({ code: 0, complaints: "" });
  const [headline, , head, ...rows] = printed.trimEnd().split("\n");
  expect(headline).toBe("Node 1 leads shard 1 in term 7.");
  expect([head, ...rows].map((row) => row?.split(/\s{2,}/))).toEqual([
    ["node", "address", "role", "applied", "behind"],
    ["1", cluster.addressOf(1), "leader", "1200", "0"],
    ["2", cluster.addressOf(2), "follower", "1190", "10"],
    ["3", cluster.addressOf(3), "learner", "1180", "20"],
    [
      "4",
      "127.0.0.1:1",
      "voter",
      expect.stringMatching(/^no answer: No node answers at 127.0.0.1:1: .*REFUSED/),
    ],
  ]);
});

test("status fails if nobody leads, and says what is missing", async () => {
  const cluster = await FakeCluster.start(1);
  cluster.leader = 0;
  cluster.lost.set(2, "127.0.0.1:1").set(3, "127.0.0.1:1");
  expect(await cluster.run(1, "status")).toMatchObject({
    code: 1,
    printed: expect.stringMatching(
      /^Shard 1 has no leader\. It needs 2 of its 3 voters; 1 answer\. Start the others\.\n/,
    ) as unknown,
  });
});

test("changes go to the leader, whichever node is asked", async () => {
  const cluster = await FakeCluster.start(2);
  expect(await cluster.run(2, "add", "4", "host4:7379")).toMatchObject({
    code: 0,
    printed: "Node 4 is now a voter.\n",
  });
  expect(await cluster.run(2, "add", "5", "host5:7379", "learner")).toMatchObject({
    printed: "Node 5 is now a learner.\n",
  });
  expect(await cluster.run(1, "promote", "5")).toMatchObject({ printed: "Node 5 is now a voter.\n" });
  expect(await cluster.run(2, "remove", "4")).toMatchObject({ printed: "Node 4 is no longer a member.\n" });
  expect(cluster.asked).toEqual([
    [
      ["add", 1, { id: 4, address: "host4:7379", isVoter: true, previousIndex: 0 }],
      ["add", 1, { id: 5, address: "host5:7379", isVoter: false, previousIndex: 0 }],
      ["promote", 1, { id: 5, previousIndex: 0, minAppliedIndex: 0, isUnchecked: false }],
      ["remove", 1, { id: 4, previousIndex: 0 }],
    ],
    [],
  ]);
});

test("a change that changes nothing says so, and a voter is not called a learner", async () => {
  const cluster = await FakeCluster.start(2);
  const address = cluster.addressOf(2);
  expect(await cluster.run(1, "add", "2", address)).toMatchObject({
    code: 0,
    printed: "Node 2 is a voter already. Nothing was changed.\n",
  });
  expect(await cluster.run(1, "add", "2", address, "learner")).toMatchObject({
    code: 1,
    complaints: expect.stringContaining("cannot become a learner") as unknown,
  });
  expect(await cluster.run(2, "transfer", "1")).toMatchObject({
    code: 0,
    printed: "Node 1 leads already. Nothing was changed.\n",
  });
});

test("to remove the leader, another node takes over and removes it", async () => {
  const cluster = await FakeCluster.start(2);
  expect(await cluster.run(1, "remove", "1")).toEqual({
    code: 0,
    printed: "Node 2 leads now.\nNode 1 is no longer a member.\n",
    complaints: "",
  });
  expect(cluster.asked).toEqual([
    [["transfer", 1, { target: undefined, candidates: [], maxLag: undefined }]],
    [["remove", 1, { id: 1, previousIndex: 0 }]],
  ]);
});

test("without the secret, the error names the option", async () => {
  const cluster = await FakeCluster.start(1);
  expect(await cluster.run(1, "status", "--cluster-secret", "wrong")).toMatchObject({
    code: 1,
    complaints: "The cluster secret is missing or wrong: check --cluster-secret.",
  });
});

test("a refusal of the leader is the error of the command", async () => {
  const cluster = await FakeCluster.start(1);
  const refusal: Answer<number> = { refusal: { status: "NOT_FOUND", reason: "Node 9 is not a member." } };
  cluster.nodes[0]!.node.change = () => refusal;
  expect(await cluster.run(1, "remove", "9")).toEqual({
    code: 1,
    printed: "",
    complaints: "Node 9 is not a member.",
  });
});

test.each([
  [[], /^$/, /^Usage: basalt raft COMMAND/],
  [["stats"], /^Unknown command `raft stats`: did you mean status\?$/, /^$/],
  [["remove"], /^The command is `raft remove ID`, but ID is missing\.$/, /^$/],
  [["promote", "1", "2"], /but `2` is one argument too many\.$/, /^$/],
  [["add", "1", "a:1", "voter"], /but `voter` is not `learner`\.$/, /^$/],
  [
    ["status", "--adress", "a:1"],
    /^Unknown option --adress: did you mean --address\? See raft --help\.$/,
    /^$/,
  ],
  [["transfer", "x"], /but `x` is not the id of a node\.$/, /^$/],
  [["promote", "1", "--shard", "1", "--group", "2"], /^--shard and --group name different shards/, /^$/],
  [["status", "--tls-cert", "node.pem"], /belong together/, /^$/],
  [["status", "--address=127.0.0.1:1"], /^No node answers at 127\.0\.0\.1:1: .*Check the address/, /^$/],
])("%j fails with a sentence that says what to do", async (words, complaint, printed) => {
  let output = "";
  const complaints: string[] = [];
  const code = await runRaft(words, {
    environment: {},
    print: (text) => {
      output += text;
    },
    complain: (sentence) => complaints.push(sentence),
  });
  expect(code).toBe(1);
  expect(complaints.join()).toMatch(complaint);
  expect(output).toMatch(printed);
});

describe("check", () => {
  test("finds that all replicas are the same, at an index that lies ahead of every log", async () => {
    const cluster = await FakeCluster.start(3);
    cluster.nodes[1]!.replicas.passedIndex = 1250;
    cluster.nodes[2]!.replicas.passedIndex = 1350;
    const { code, printed } = await cluster.run(2, "check");
    expect(printed.split("\n")).toEqual([
      "node 1: 3 rows, digest ab12",
      "node 2: 3 rows, digest ab12",
      "node 3: 3 rows, digest ab12",
      "All replicas are the same at index 3200.",
      "",
    ]);
    expect(code).toBe(0);
    expect(cluster.nodes.map(({ replicas }) => replicas.marked.at(-1))).toEqual(Array(3).fill([1, 3200]));
  });

  test("fails if a replica differs", async () => {
    const cluster = await FakeCluster.start(2);
    cluster.nodes[1]!.replicas.digests = { digest: Buffer.from("ab13", "hex"), rows: 3 };
    const { code, printed } = await cluster.run(1, "check");
    expect(printed).toMatch(/node 2: 3 rows, digest ab13\nTHE REPLICAS DIFFER at index 1300\./);
    expect(code).toBe(1);
  });

  test("fails if a replica cannot be compared", async () => {
    const cluster = await FakeCluster.start(2);
    cluster.lost.set(3, "127.0.0.1:1");
    const { code, printed } = await cluster.run(1, "check");
    expect(printed).toMatch(
      /node 3: No node answers at 127\.0\.0\.1:1.*\nOnly 2 of 3 replicas could be compared\.\n/,
    );
    expect(code).toBe(1);
  });
});

test("a transfer of all shards leaves out those of which the node has no copy", async () => {
  const cluster = await FakeCluster.start(3);
  const shards = [
    [1, 2],
    [1, 3],
  ].map((voters, at) => ({ shard: at + 1, voters, leader: 1, isEverywhere: false, address: "" }));
  jest.spyOn(ClusterCalls.prototype, "placement").mockResolvedValueOnce({ shards } as never);
  expect(await cluster.run(1, "transfer", "2")).toMatchObject({
    code: 0,
    printed: expect.stringContaining("Node 2 leads 1 of 2 shards now."),
  });
  expect(cluster.asked).toEqual([[["transfer", 1, expect.anything()]], [], []]);
});
