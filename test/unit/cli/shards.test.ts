// `basalt shards` against a real gRPC port, in front of a catalog in memory.
import { RaftState } from "../../../src/base/primitives/index";
import { SHARDS } from "../../../src/cli/scaling/shards";
import {
  STATUS,
  FakeAdministration,
  FakeReplicas,
  distributionOf,
  startAdminNode,
} from "../protocols/grpc/admin-node";
import { stopNodes } from "../cluster/peers/linked-node";
import { KvNode } from "../database/kv/kv-node";
import { runnerOf } from "./runner";

const runShards = runnerOf("shards", SHARDS);

let address: string;
let timer: NodeJS.Timeout;

beforeAll(async () => {
  const node = new KvNode();
  const administration = new FakeAdministration();
  administration.status = () => ({ value: { ...STATUS, state: RaftState.leader, leaderAddress: address } });
  const distribution = distributionOf(node);
  ({ address } = await startAdminNode(administration, "", {}, new FakeReplicas(), distribution));
  timer = setInterval(() => {
    node.settle();
    node.scheduler.pass(200);
    node.loadAll();
  }, 5);
});
afterAll(async () => {
  clearInterval(timer);
  await stopNodes();
});

async function shards(...words: string[]): Promise<{ code: number; text: string }> {
  let text = "";
  const add = (more: string): void => {
    text += more;
  };
  const code = await runShards([...words, "--address", address], {
    environment: {},
    print: add,
    complain: add,
  });
  return { code, text };
}

test("the groups and routes are listed, and a route is split", async () => {
  expect(await shards("list")).toEqual({
    code: 0,
    text: "Version 1 of the catalog\n\nshard  slots  share    routes\n1      16384  100.0 %  1\n",
  });
  const halves =
    "route  shard  first slot  last slot\n" +
    "2      1      0           4999\n" +
    "3      1      5000        16383\n";
  expect(await shards("split", "5000")).toEqual({ code: 0, text: halves });
  expect(await shards("list", "1")).toEqual({ code: 0, text: halves });
});

test.each([
  [["split", "5000"], "Slot 5000 is already the first one of route 3."],
  [["split", "16384"], "The command is `shards split SLOT`, but `16384` is not a slot from 0 to 16383."],
  [["list", "7"], "No shard `7` owns any slots."],
  [["lits"], "Unknown command `shards lits`: use one of list, add, remove, split."],
  [["list", "--group", "2"], "Unknown option --group. See shards --help."],
])("%j is refused with one sentence", async (words, sentence) => {
  expect(await shards(...words)).toEqual({ code: 1, text: sentence });
});
