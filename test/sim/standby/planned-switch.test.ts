// Writes that were admitted before a planned switch, and would take effect after it.
import { around } from "../hooks";
import { ScriptedCluster } from "../shards/scripted-cluster";
import { STRINGS } from "../shards/shard-keys";
import { participantOf } from "../shards/transaction-notes";
import { LocalClient } from "../shards/local-client";
import { ReplyError } from "../../../src/formats/resp/index";

const [FIRST, SECOND, THIRD] = STRINGS as [string, string, string];

function endWrites(cluster: ScriptedCluster) {
  return cluster.until(cluster.process(1).peers.administered.plannedSwitch["endWrites"](true));
}

/** `held` gets the steps of the command that must wait until the writes have ended. */
async function replyAfterStop(
  cluster: ScriptedCluster,
  held: (() => void)[],
  words: readonly string[],
): Promise<string> {
  const client = new LocalClient(cluster.process(2));
  client.send(words);
  await cluster.world.runFor(50);
  const waiting = held.splice(0);
  expect(waiting.length).toBeGreaterThan(0);
  Object.assign(held, { push: (step: () => void) => step() });
  expect(await endWrites(cluster)).toBeGreaterThan(0);
  for (const step of waiting) step();
  await cluster.world.runUntil("the write is answered", () => client.replies.length > 0);
  const [reply] = client.replies;
  return reply instanceof ReplyError ? reply.code : String(reply);
}

test.each([
  ["prepare", ["MSET", SECOND, "new", THIRD, "new"]],
  ["read", ["DEL", SECOND, THIRD]],
  ["read", ["RENAME", SECOND, THIRD]],
])("a transaction whose %s arrives late is refused: %j", async (kind, words) => {
  const cluster = await ScriptedCluster.start();
  await cluster.send(1, `MSET ${SECOND} old ${THIRD} old`);
  await cluster.world.runFor(100);
  const held: (() => void)[] = [];
  for (const group of [2, 3]) {
    const { participant } = participantOf(cluster.process(group), group);
    around(participant, "serve", (serve, request, done) => {
      if (request.kind === kind)
        held.push(() => cluster.process(group).life.post(0, () => serve(request, done)));
      else serve(request, done);
    });
  }
  expect(await replyAfterStop(cluster, held, words)).toBe("READONLY");
  expect(await cluster.send(1, `MGET ${SECOND} ${THIRD}`)).toBe("[old old]");
});

test("so is a long write that has waited for its group", async () => {
  const cluster = await ScriptedCluster.start();
  const { life, replicas } = cluster.process(2);
  const { longWrites } = replicas.find(({ group }) => group.id === 2)!.evaluator;
  const held: (() => void)[] = [];
  around(longWrites, "run", (run, ...write) => void held.push(() => life.post(0, () => run(...write))));
  expect(await replyAfterStop(cluster, held, ["STAGEHASH", SECOND, "FIRST", "f", "v"])).toBe("READONLY");
  expect(await cluster.send(1, `EXISTS ${SECOND}`)).toBe(":0");
});

test("a switch fails while a node cannot learn of it", async () => {
  const cluster = await ScriptedCluster.start();
  cluster.world.nodes[2]!.crash("kill");
  await cluster.world.runFor(3000);
  expect(await cluster.send(1, `MSET ${FIRST} 1 ${SECOND} 1 ${THIRD} 1`)).toBe("OK");
  expect(await endWrites(cluster)).toMatchObject({
    refusal: { status: "ABORTED", reason: expect.stringMatching(/^Node 3 .* does not confirm/) as string },
  });
});
