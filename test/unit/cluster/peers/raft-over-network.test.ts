// Three Raft hosts that exchange their messages over real connections. Their clocks advance by hand, by 10 ms per step.
import { assert } from "../../../../src/base/primitives/index";
import { HostNode } from "../../raft/host/host-node";
import { eventually, startNode, stopNodes } from "./linked-node";
import type { LinkedNode } from "./linked-node";

const VOTERS = [1, 2, 3];
const STEP_MS = 10;

interface Member {
  readonly node: HostNode;
  readonly linked: LinkedNode;
}

async function startMember(id: number, others: readonly Member[], disk?: HostNode["disk"]): Promise<Member> {
  const addresses = Object.fromEntries(others.map(({ linked }, index) => [index + 1, linked.address]));
  const linked = await startNode(id, addresses, {
    received: (batch) => node.host.receive(batch),
    unreachable: (other) => node.host.reportUnreachable(other),
  });
  const node = new HostNode(disk, { nodeId: id, voters: VOTERS, transport: linked.links });
  node.host.start();
  return { node, linked };
}

afterEach(stopNodes);

test("three hosts elect a leader and replicate, also after one has restarted", async () => {
  const members: Member[] = [];
  for (const id of VOTERS) members.push(await startMember(id, members));
  const step = (): void => {
    for (const { node } of members) {
      node.pass(STEP_MS);
      node.settle();
    }
  };
  const leader = (): HostNode | undefined =>
    members.map(({ node }) => node).find(({ group }) => group.status.leading);
  const replicate = async (): Promise<void> => {
    await eventually(() => {
      step();
      return leader() !== undefined;
    });
    let last = 0;
    for (let count = 0; count < 100; count++) last = leader()?.propose() ?? 0;
    assert(last > 0, "the leader accepts the entry");
    await eventually(() => {
      step();
      return members.every(({ node }) => node.told.includes(`applied ${last}`));
    });
  };
  await replicate();

  // The last node opens the streams, so it finds the others again.
  const stopped = members.pop();
  assert(stopped !== undefined, "there is a third node");
  stopped.node.host.stop();
  await stopped.linked.links.close();
  stopped.node.storage.crash(stopped.node.random, { kind: "kill" });
  members.push(await startMember(3, members, stopped.node.disk));
  await replicate();
});
