// The things that clients do, one after the other: single commands, pipelines, transactions, subscriptions, slow
// reading or none, disconnecting in the middle of a command, and writes to their own keys.
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { ReplyError } from "../../src/formats/resp/index";
import type { Reply } from "../../src/formats/resp/index";
import { REFUSED, runOnDocument } from "../sim/reference/json-model";
import type { ModelReply } from "../sim/reference/json-model";
import { SKETCH_FAMILIES, runOnSketch } from "../sim/reference/sketch-model";
import type { Counts } from "../sim/reference/sketch-model";
import { jsonCommand, sketchCommand } from "../sim/workload/document-workload";
import {
  SHAPE_PARAMETERS,
  hashOf,
  randomItem,
  randomQuery,
  schemaOf,
} from "../unit/database/search/plain-model";
import type { GeneratedCommand, KeySpace } from "./commands/command-generator";
import type { CommandFilter, HammerClient } from "./hammer-client";
import { outcomeOf, shortened } from "./journal";
import { standsAlone } from "./commands/surroundings";

type Episode = (client: HammerClient) => Promise<unknown>;

const EPISODES: readonly (readonly [weight: number, episode: Episode])[] = [
  [30, single],
  [20, pipeline],
  [15, transaction],
  [20, writeOwnKeys],
  [5, modelledDocument],
  [3, modelledSketch],
  [3, modelledSearch],
  [5, subscription],
  [5, slowReading],
  [2, neverReading],
  [3, goingAway],
];
const TOTAL_WEIGHT = EPISODES.reduce((sum, [weight]) => sum + weight, 0);

export async function playEpisode(client: HammerClient): Promise<void> {
  let at = client.random.below(TOTAL_WEIGHT);
  for (const [weight, episode] of EPISODES) {
    at -= weight;
    if (at < 0) {
      await episode(client);
      return;
    }
  }
}

async function single(client: HammerClient): Promise<void> {
  await client.run(await client.generate());
}

async function pipeline(client: HammerClient): Promise<void> {
  const commands = await several(client, 30);
  await Promise.all(commands.map((command) => client.run(command)));
}

async function transaction(client: HammerClient): Promise<void> {
  const { random } = client;
  // Only the first command of a transaction can stage its rows, so only it may have very large values. The effects of
  // the others wait in one batch, and 40 MB in it would hold up the event loop for up to a second.
  const first = await several(client, 1);
  const others = await several(client, 10, { keySpace: client.workshop.generator.sharedKeys.light });
  const commands = [...first, ...others];
  const watched = commands.flatMap(({ keys }) => keys).slice(0, 3);
  const isWatching = watched.length > 0 && random.chance(0.5);
  if (isWatching) await client.ask([["WATCH", ...watched]]);
  const end = random.chance(0.9) ? "EXEC" : "DISCARD";
  // RESET: a command within may have subscribed the connection or changed its protocol.
  await client.ask([["MULTI"], ...commands.map(({ words }) => words), [end], ["RESET"]]);
}

/** Writes to the client's own keys, alone or in a transaction, and then asks for their digests. */
async function writeOwnKeys(client: HammerClient): Promise<void> {
  const { ownKeys, random } = client;
  const count = random.chance(0.7) ? 1 : random.between(2, 5);
  const writes: GeneratedCommand[] = [];
  while (writes.length < count) {
    const space = count === 1 ? ownKeys.space : ownKeys.space.light;
    writes.push(await client.generate(({ flags, hasKeys }) => hasKeys && flags.has("write"), space));
  }
  const keys = [...new Set(writes.flatMap((write) => write.keys))];
  const words = writes.map((write) => write.words);
  const questions = ownKeys.questions(keys);
  const commands = count === 1 ? words : [["MULTI"], ...words, ["EXEC"]];
  // RESET: own keys lie in database 0.
  const { replies, isCutShort } = await client.ask([["RESET"], ...commands, ...questions]);
  // In a cluster, a write whose outcome is unknown may still be on its way to the leader.
  const isUnknown = replies.some((reply) => reply instanceof ReplyError && reply.code === "UNKNOWN");
  if (isCutShort || isUnknown) ownKeys.giveUp(keys);
  else {
    const writtenBy = `${commands.map(shortened).join("; ")} -> ${replies.slice(1).map(outcomeOf).join(", ")}`;
    ownKeys.learn(keys, replies.slice(-questions.length), writtenBy);
  }
}

function modelledDocument(client: HammerClient): Promise<void> {
  const { random } = client;
  const value = (): string => "v".repeat(random.pick([1, 1, 1000, 5000]));
  let text: string | undefined;
  return compareWithModel(
    client,
    (key, isLast) => (isLast ? ["JSON.GET", key, "$"] : jsonCommand(random, key, value)),
    (words) => {
      const after = runOnDocument(text, words);
      text = after.text;
      return after.reply;
    },
  );
}

function modelledSketch(client: HammerClient): Promise<void> {
  const family = client.random.pick(SKETCH_FAMILIES);
  let counts: Counts;
  return compareWithModel(
    client,
    (key) => sketchCommand(client.random, family, key),
    (words) => {
      const after = runOnSketch(counts, words);
      counts = after.counts;
      return after.reply;
    },
  );
}

/** Random commands on a new key must agree with a plain model. They form a transaction, because other clients delete keys. */
async function compareWithModel(
  client: HammerClient,
  commandFor: (key: string, isLast: boolean) => string[],
  model: (words: readonly string[]) => ModelReply,
): Promise<void> {
  const [key, length] = [`modelled:${client.number}`, client.random.between(2, 30)];
  const commands = Array.from({ length }, (_, at) => commandFor(key, at === length - 1));
  const { replies, isCutShort } = await client.ask([
    ["RESET"],
    ["MULTI"],
    ["DEL", key],
    ...commands,
    ["EXEC"],
  ]);
  const results = replies.at(-1);
  if (isCutShort || !Array.isArray(results)) return;
  const wrong = commands.findIndex(
    (words, at) => !isDeepStrictEqual(asModelReply(results[at + 1]!), model(words)),
  );
  if (wrong < 0) return;
  const sent = commands.slice(0, wrong + 1).map(shortened);
  client.workshop.alarm.raise(
    `${sent.join("; ")} was answered with ${outcomeOf(results[wrong + 1])}, unlike in the model.`,
  );
}

/** Each result of a random query must fit it in a plain model. Results may be missing, because other clients delete keys and indexes. */
async function modelledSearch(client: HammerClient): Promise<void> {
  const { random, workshop } = client;
  const { text, holds } = randomQuery(random);
  const { replies, isCutShort } = await client.ask([
    ["RESET"],
    ...(random.chance(0.2)
      ? [["FT.CREATE", "items", "PREFIX", "1", "item:", "SCHEMA", ...schemaOf("HASH")]]
      : []),
    ...Array.from({ length: 5 }, () => ["HSET", `item:${random.below(50)}`, ...hashOf(randomItem(random))]),
    ["FT.SEARCH", "items", text, "DIALECT", "2", "PARAMS", "4", ...SHAPE_PARAMETERS, "LIMIT", "0", "50"],
  ]);
  const results = replies.at(-1);
  if (isCutShort || !Array.isArray(results)) return;
  for (const pairs of results.filter((each) => Array.isArray(each)).map((each) => each.map(String))) {
    const fields = Object.fromEntries(
      pairs.flatMap((name, at) => (at % 2 === 0 ? [[name, pairs[at + 1]!]] : [])),
    );
    if (!holds({ ...fields, price: Number(fields["price"]) }))
      workshop.alarm.raise(`The query ${text} has found ${JSON.stringify(fields)}, unlike the model.`);
  }
}

function asModelReply(reply: Reply): unknown {
  if (Array.isArray(reply)) return reply.map(asModelReply);
  return reply instanceof ReplyError ? REFUSED : Buffer.isBuffer(reply) ? reply.toString("latin1") : reply;
}

async function subscription(client: HammerClient): Promise<void> {
  const { words } = await client.generate(({ name }) => /^[ps]?subscribe$/.test(name));
  await client.ask([words]);
  await sleep(client.random.below(200));
  // Not by `client.ask`: the server may have ended this connection, if messages came faster than they were read.
  const connection = await client.connected();
  await connection.ask([["RESET"]]);
}

/** Asks for much and lets the replies pile up for a while. All of them must arrive in the end. */
async function slowReading(client: HammerClient): Promise<void> {
  const commands = await several(client, 200, { isWanted: ({ flags }) => flags.has("readonly") });
  const connection = await client.connected();
  connection.stopReading();
  const answers = commands.map((command) => client.run(command));
  await sleep(client.random.below(1000));
  connection.resumeReading();
  await Promise.all(answers);
}

/** Asks for much, subscribes to everything, and leaves without having read a reply. */
async function neverReading(client: HammerClient): Promise<void> {
  const commands = await several(client, 200, { isWanted: ({ flags }) => flags.has("readonly") });
  const connection = await client.connected();
  connection.isLeaving = true;
  connection.stopReading();
  const answer = connection.ask([...commands.map(({ words }) => words), ["PSUBSCRIBE", "*"]]);
  await sleep(client.random.below(1000));
  await connection.close();
  await answer;
}

async function goingAway(client: HammerClient): Promise<void> {
  const { words } = await client.generate(({ flags }) => flags.has("write"));
  const connection = await client.connected();
  await connection.sendPart(words, client.random.fraction());
}

/** Commands that can stand between others. */
async function several(
  client: HammerClient,
  most: number,
  { isWanted, keySpace }: { isWanted?: CommandFilter; keySpace?: KeySpace } = {},
): Promise<GeneratedCommand[]> {
  const commands: GeneratedCommand[] = [];
  const count = client.random.between(1, most);
  while (commands.length < count) {
    const generated = await client.generate(isWanted, keySpace);
    if (standsAlone(generated)) commands.push(generated);
  }
  return commands;
}
