// The RaftAdmin service over a real connection.
import { Client, credentials } from "@grpc/grpc-js";
import { RaftState } from "../../../../src/base/primitives/terms/raft-state";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { passBytes } from "../../../../src/cluster/peers/transport/peer-service";
import { stopNodes } from "../../cluster/peers/linked-node";
import { FakeAdministration, startAdminNode } from "./admin-node";

const TIMEOUT_MS = 10_000;
const clients: { close(): void }[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await stopNodes();
});

function clientWith(secret = ""): AdminClient {
  const client = new AdminClient({ secret, tls: undefined });
  clients.push(client);
  return client;
}

test("the status and the members arrive as the node has given them", async () => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node);
  const client = clientWith();
  expect(await client.call(address, "status", {}, TIMEOUT_MS)).toEqual({
    state: RaftState.follower,
    leaderId: "2",
    leaderAddress: "host2:7379",
    term: 2 ** 40,
    commitIndex: 20,
    appliedIndex: 17,
    lastLogIndex: 21,
    lastSnapshotIndex: 5,
    fsmPending: 3,
    numPeers: 2,
    lastContactNanos: 1_500_000,
    configurationIndex: 9,
    pendingConfChange: true,
  });
  expect(await client.call(address, "configuration", {}, TIMEOUT_MS)).toEqual({
    servers: [
      { id: "1", address: "host1:7379", suffrage: "voter" },
      { id: "4", address: "host4:7379", suffrage: "learner" },
    ],
  });
});

test("changes reach the node with all their fields, and group 1 is the default", async () => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node);
  const client = clientWith();
  const member = { id: "4", address: "[::1]:7379", previousIndex: 3 };
  expect(await client.call(address, "addVoter", member, TIMEOUT_MS)).toEqual({ index: 12 });
  await client.call(address, "addLearner", { ...member, groupId: 7 }, TIMEOUT_MS);
  const promotion = { id: "4", previousIndex: 1, minAppliedIndex: 2, skipMinAppliedCheck: true };
  await client.call(address, "promoteLearner", promotion, TIMEOUT_MS);
  await client.call(address, "removeServer", { id: "4", previousIndex: 5 }, TIMEOUT_MS);
  expect(node.asked).toEqual([
    ["add", 1, { id: 4, address: "[::1]:7379", previousIndex: 3, isVoter: true }],
    ["add", 7, { id: 4, address: "[::1]:7379", previousIndex: 3, isVoter: false }],
    ["promote", 1, { id: 4, previousIndex: 1, minAppliedIndex: 2, isUnchecked: true }],
    ["remove", 1, { id: 4, previousIndex: 5 }],
  ]);
});

test("a transfer names its target, its candidates and the allowed lag", async () => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node);
  const client = clientWith();
  await client.call(address, "transferLeadership", { maxLag: 3 }, TIMEOUT_MS);
  const targetCandidates = [{ targetId: "2", targetAddress: "" }];
  const gated = { gated: true, maxLag: 3, targetAddress: "a:1", targetCandidates };
  await client.call(address, "transferLeadership", gated, TIMEOUT_MS);
  expect(node.asked).toEqual([
    ["transfer", 1, { target: undefined, candidates: [], maxLag: undefined }],
    ["transfer", 1, { target: { id: 0, address: "a:1" }, candidates: [{ id: 2, address: "" }], maxLag: 3 }],
  ]);
});

test("a refusal arrives with its status and its reason", async () => {
  const node = new FakeAdministration();
  const reason = "Node 2 at host2:7379 leads the group – send the request to it.";
  node.change = () => ({ refusal: { status: "FAILED_PRECONDITION", reason } });
  const { address } = await startAdminNode(node);
  await expect(clientWith().call(address, "removeServer", { id: "3" }, TIMEOUT_MS)).rejects.toMatchObject({
    code: "FAILED_PRECONDITION",
    message: reason,
  });
});

test.each([
  ["removeServer", { id: "n4" }, /must be the number of a node.*`n4`/],
  ["removeServer", {}, /must be the number of a node/],
  ["addVoter", { id: "4", address: "host" }, /must look like host:7379, not `host`/],
  ["addVoter", { id: "4", address: "host:70000" }, /must look like host:7379/],
  ["transferLeadership", { targetId: "0" }, /must be the number of a node/],
  ["transferLeadership", { targetCandidates: [{ targetId: "x", targetAddress: "" }] }, /`x`/],
] as const)("%s with %j never reaches the node", async (method, request, reason) => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node);
  await expect(clientWith().call(address, method, request, TIMEOUT_MS)).rejects.toMatchObject({
    code: "INVALID_ARGUMENT",
    message: expect.stringMatching(reason) as unknown,
  });
  expect(node.asked).toEqual([]);
});

test("callers need the cluster secret", async () => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node, "open sesame");
  for (const secret of ["", "open"]) {
    await expect(clientWith(secret).call(address, "status", {}, TIMEOUT_MS)).rejects.toMatchObject({
      code: "UNAUTHENTICATED",
      message: expect.stringContaining("basalt-secret") as unknown,
    });
  }
  expect(node.asked).toEqual([]);
  await clientWith("open sesame").call(address, "status", {}, TIMEOUT_MS);
  expect(node.asked).toEqual([["status", 1]]);
});

test("the bytes are those that existing clients send and expect", async () => {
  const node = new FakeAdministration();
  const { address } = await startAdminNode(node);
  const client = new Client(address, credentials.createInsecure());
  clients.push(client);
  const call = (path: string, hex: string): Promise<string> =>
    new Promise((resolve, reject) => {
      const request = Buffer.from(hex.replaceAll(" ", ""), "hex");
      client.makeUnaryRequest(path, passBytes, passBytes, request, (error, response) => {
        if (error !== null) reject(error);
        else resolve(response?.toString("hex") ?? "");
      });
    });
  // id=1 "4", address=2 "a:1", previous_index=3: 300, group_id=100: 7 → index=1: 12
  expect(await call("/RaftAdmin/AddVoter", "0a0134 1203613a31 18ac02 a00607")).toBe("080c");
  expect(node.asked).toEqual([["add", 7, { id: 4, address: "a:1", previousIndex: 300, isVoter: true }]]);
  // state=1, leader_id=2 "2", leader_address=3 "host2:7379", term=4, commit_index=5, …
  expect(await call("/RaftAdmin/Status", "")).toMatch(/^08011201321a0a686f7374323a3733373920/);
});
