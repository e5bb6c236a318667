// Compares the reference model with redis-server. An error in the model would otherwise hide the same error in Basalt.
import { SeededRandom } from "../../../src/base/primitives/index";
import { ReferenceServer } from "../../compat/reference-server";
import { RedisClient } from "../../support/processes/redis-client";
import type { Reply } from "../../../src/formats/resp/index";
import { collectionScript, someCollections } from "../shards/collection-scripts";
import type { Operation } from "../checks/history";
import { applyCommand, applyOperation } from "./model";
import { EMPTY_STATE } from "./state";
import type { State } from "./state";
import { ALL_KEYS, randomCommand, replyText } from "../workload/workload";

const COMMANDS = 5000;
/** The client sends this many commands at once. */
const PIPELINED = 500;
/** Redis judges these by its own clock, or does not know them. */
const LEFT_OUT: ReadonlySet<string> = new Set([
  "STAGEHASH",
  "EXPIRE",
  "PEXPIRE",
  "PTTL",
  "XDELEX",
  "XACKDEL",
  "XNACK",
  "DELEX",
  "INCREX",
]);

/** Nothing ever arrives for a command that waits, because the same client would have to send it. */
function withoutWaiting(words: readonly string[]): readonly string[] {
  if (words[0]!.startsWith("BL")) return [...words.slice(0, -1), "0.001"];
  const blockAt = words.indexOf("BLOCK");
  return blockAt < 0 ? words : words.toSpliced(blockAt, 2);
}

function isComparable(words: readonly string[]): boolean {
  const usesClock = words.includes("PX") || (words[0] === "XADD" && words.includes("*"));
  // Redis 7.0 has no commands with FIELDS.
  return !usesClock && !words.includes("FIELDS") && !LEFT_OUT.has(words[0]!);
}

/** Sends random commands to redis-server. `compare` gets each command with its reply. */
async function forRandomCommands(
  send: (client: RedisClient, words: readonly string[]) => Promise<Reply>,
  compare: (words: readonly string[], reply: Reply) => void,
  generate = randomCommand,
): Promise<void> {
  const reference = await ReferenceServer.start();
  if (reference === undefined) {
    console.log("skipped: redis-server is not installed");
    return;
  }
  const client = await RedisClient.connect(reference.port);
  const random = new SeededRandom(1);
  let values = 0;
  try {
    for (let sent = 0; sent < COMMANDS; sent += PIPELINED) {
      const commands = Array.from({ length: PIPELINED }, () => generate(random, () => `v${++values}`));
      const compared = commands.filter(isComparable).map(withoutWaiting);
      const replies = await Promise.all(compared.map((words) => send(client, words)));
      compared.forEach((words, at) => compare(words, replies[at]!));
    }
  } finally {
    await client.close();
    await reference.stop();
  }
}

const randomScript: typeof randomCommand = (random, value) =>
  collectionScript(random, value, someCollections(random), random.chance(0.02));

test.each([
  ["commands", randomCommand],
  ["scripts on collections", randomScript],
])("the reference model replies to %s like redis-server", async (_name, generate) => {
  let state = EMPTY_STATE;
  await forRandomCommands(
    (client, words) => client.send(...words),
    (words, reply) => {
      const outcome = applyCommand(state, words, 0, 0);
      state = outcome.state;
      expect([words, replyText({ words }, reply)]).toEqual([words, outcome.reply]);
    },
    generate,
  );
});

test("if a key counts as changed for WATCH in the reference model, it does in redis-server", async () => {
  const isKey = (word: string): boolean => ALL_KEYS.includes(word);
  let state = EMPTY_STATE;
  await forRandomCommands(
    (client, words) => {
      void client.send("WATCH", words.findLast(isKey) ?? "s0");
      void client.send(...words);
      void client.send("MULTI");
      return client.send("EXEC");
    },
    (words, reply) => {
      const run = (operation: Pick<Operation, "words" | "transaction">): string => {
        const outcome = applyOperation(state, {
          database: 0,
          nowMs: 0,
          reply: undefined,
          watchSet: "1",
          ...operation,
        });
        state = outcome.state;
        return outcome.reply;
      };
      run({ words: ["WATCH", words.findLast(isKey) ?? "s0"] });
      state = applyCommand(state, words, 0, 0).state;
      const expected = run({ words: ["EXEC"], transaction: { queued: [], isAborted: false } });
      if (expected === "nil") expect([words, reply]).toEqual([words, null]);
    },
  );
});

test("a BLPOP that has waited may take its element from any of its keys, but only from the front", () => {
  const push = (state: State, key: string): State =>
    applyCommand(state, ["RPUSH", key, "a", "b"], 0, 0).state;
  const state = push(push(EMPTY_STATE, "l0"), "l1");
  const pop = (reply: string): string =>
    applyOperation(state, { words: ["BLPOP", "l1", "l0", "1"], database: 0, nowMs: 0, reply }).reply;
  expect(pop("[l0 a]")).toBe("[l0 a]");
  expect(pop("[l1 a]")).toBe("[l1 a]");
  expect(pop("[l0 b]")).toBe("[l0 a]");
  expect(pop("nil")).toBe("[l1 a]");
});

test("a BLPOP whose reply is lost takes its element from the key that ended its wait", () => {
  let { state } = applyCommand(EMPTY_STATE, ["RPUSH", "l0", "a"], 0, 0);
  ({ state } = applyCommand(state, ["RPUSH", "l1", "b"], 0, 0));
  const lost = { words: ["BLPOP", "l0", "l1", "1"], database: 0, nowMs: 0, reply: undefined };
  expect(applyOperation(state, lost).reply).toBe("[l0 a]");
  expect(applyOperation(state, { ...lost, readyKey: "l1" }).reply).toBe("[l1 b]");
  expect(applyOperation(state, { ...lost, readyKey: "l1", reply: "-WRONGTYPE" }).reply).toBe("[l1 b]");
  expect(applyOperation(state, { ...lost, words: lost.words.with(2, "x"), readyKey: "x" }).reply).toBe("nil");
});

test.each([
  ["no change if the watched key was absent", 1, "{}"],
  ["a change if the watched key was alive", 0, "nil"],
])("an expired key that KEYS leaves out is %s", (_name, database, reply) => {
  const watching = { database: 0, reply: undefined, watchSet: "1" };
  let { state } = applyCommand(EMPTY_STATE, ["SET", "k", "v", "PX", "10"], database, 0);
  ({ state } = applyOperation(state, { words: ["WATCH", "k"], nowMs: 5, ...watching }));
  ({ state } = applyCommand(state, ["SWAPDB", "0", String(database)], 0, 20));
  ({ state } = applyCommand(state, ["KEYS", "*"], 0, 20));
  // The clock of EXEC is behind, so only KEYS has seen that the key expired.
  const transaction = { queued: [], isAborted: false };
  expect(applyOperation(state, { words: ["EXEC"], nowMs: 5, transaction, ...watching }).reply).toBe(reply);
});

test("a rule changes its destination for WATCH only by a sample", () => {
  let state = EMPTY_STATE;
  const after = (line: string): boolean | undefined => {
    const words = line.split(" ");
    ({ state } = applyOperation(state, { words, database: 0, nowMs: 0, reply: undefined, watchSet: "1" }));
    return state.watches.get("1")?.touched;
  };
  ["TS.ADD raw 1 1", "TS.ADD sums 1 1", "TS.CREATERULE raw sums", "WATCH sums"].forEach(after);
  expect(["TS.ADD raw 11 1", "TS.ADD raw 21 1"].map(after)).toEqual([false, true]);
});
