// Runs the cases of option-cases.ts on a redis-server and on Basalt.
import { setTimeout as sleep } from "node:timers/promises";
import { IS_CLUSTER, TestedServer } from "../../support/cluster/tested-server";
import { wordsOf } from "../error-texts/error-text";
import { FrameClient } from "../frame-client";
import { inSharedWords } from "../older-words";
import { freePort } from "../../support/processes/free-ports";
import { ReferenceServer } from "../reference-server";
import { CASES, CASES_OF_A_CLUSTER, CASES_OF_ONE_NODE, CASES_OF_REDIS_8, ENDING_CASES } from "./option-cases";
import { SIZE_CASES, SIZE_CASES_OF_REDIS_8 } from "./size-cases";

const STEP = /^(?:(B|B waits): )?(.*?)(?: > (\w+))?$/;
const POLL_MS = 10;
const MOST_POLLS = 1000;

function expanded(text: string): string {
  return text.replace(/<<(.*?)\*(\d+)>>/g, (_, part: string, count: string) =>
    Array.from({ length: Number(count) }, (_each, at) => part.replaceAll("%", String(at)))
      .join("")
      .trim(),
  );
}

/** All commands of a case, with its variables as they are written. */
export function commandsIn(text: string): string[][] {
  return expanded(text)
    .split("; ")
    .flatMap((step) => STEP.exec(step)![2]!.split(", ").map(wordsOf));
}

async function ask(client: FrameClient, ...commands: readonly string[][]): Promise<string[]> {
  for (const words of commands) client.send(words);
  return client.taken();
}

async function showsSoon(client: FrameClient, command: string[], text: string): Promise<boolean> {
  for (let polls = 0; polls < MOST_POLLS; polls++, await sleep(POLL_MS))
    if ((await ask(client, command))[0]!.includes(text)) return true;
  return false;
}

/** Leaves out times in milliseconds, and the fields of CLIENT LIST that differ between any two servers. */
function withoutFigures(frame: string): string {
  return frame
    .replace(/:\d{13}\b/g, ":time")
    .replace(
      /id=\d+ addr=.*?\\n/g,
      (line) => `${line.match(/\b(name|flags|sub|lib-ver)=[\w.]+/g)!.join(" ")};`,
    );
}

/** Returns what has arrived at each step, and at the end. */
async function runCase(port: number, text: string): Promise<string[]> {
  const [a, b] = [await FrameClient.connect(port), await FrameClient.connect(port)];
  try {
    await ask(a, ["FLUSHALL"], ["FUNCTION", "FLUSH"]);
    const [info] = await ask(b, ["CLIENT", "INFO"]);
    const variables = new Map(
      [...info!.matchAll(/(\w+)=(\S+)/g)].map(([, name, value]) => [`$${name}`, value!]),
    );
    variables.set("$port", String(port));
    const seen: string[] = [];
    for (const step of text.split("; ")) {
      const [, sender, , name] = STEP.exec(step)!;
      const commands = commandsIn(step).map((words) => words.map((word) => variables.get(word) ?? word));
      if (sender === "B waits") {
        b.send(commands[0]!);
        seen.push(`${step} → blocked: ${await showsSoon(a, ["INFO", "clients"], "blocked_clients:1")}`);
        continue;
      }
      const frames = await ask(sender === "B" ? b : a, ...commands);
      const [first = ""] = frames;
      if (name === undefined) seen.push(`${step} → ${frames.map(withoutFigures).join(" ")}`);
      else if (first.startsWith("$")) variables.set(`$${name}`, String(JSON.parse(first.slice(1))));
      else seen.push(`${step} → ${first[0]}`);
    }
    // A node of a cluster first hands its shards over.
    if (IS_CLUSTER && ENDING_CASES.includes(text))
      for (let polls = 0; polls < MOST_POLLS && !b.isClosed; polls++) await sleep(POLL_MS);
    for (const [name, client] of Object.entries({ A: a, B: b }))
      seen.push(`${name}: ${(await client.taken()).join(" ")} ${client.isClosed ? "closed" : "open"}`);
    return seen;
  } finally {
    for (const client of [a, b]) client.close();
  }
}

async function differencesOn(
  redis: ReferenceServer,
  cases: readonly string[],
  isCluster: boolean,
): Promise<string[]> {
  const basalt = await TestedServer.start(() => (isCluster ? ["--cluster-mode", "yes"] : []));
  try {
    const differences: string[] = [];
    for (const text of cases) {
      const [theirs, mine] = await Promise.all([runCase(redis.port, text), runCase(basalt.redisPort, text)]);
      theirs.forEach((line, at) => {
        const isSame = redis.isOlder ? inSharedWords(line) === inSharedWords(mine[at]!) : line === mine[at];
        if (!isSame) differences.push(`Redis:  ${line}`, `Basalt: ${mine[at]}`);
      });
    }
    return differences;
  } finally {
    await basalt.close();
  }
}

async function takeAllSlots({ port }: ReferenceServer): Promise<void> {
  const client = await FrameClient.connect(port);
  await ask(client, ["CLUSTER", "ADDSLOTSRANGE", "0", "16383"]);
  const isReady = await showsSoon(client, ["CLUSTER", "INFO"], "cluster_state:ok");
  client.close();
  if (!isReady) throw new Error("redis-server does not serve its slots");
}

/** Runs all cases that the program can run. Without one, it is Debian's redis-server. */
export async function differencesOfCases(program: string | undefined): Promise<string[]> {
  const differences: string[] = [];
  const compare = async (cases: readonly string[], flags: readonly string[] = []): Promise<void> => {
    const redis = (await ReferenceServer.start(flags, program))!;
    try {
      if (flags.length > 0) await takeAllSlots(redis);
      differences.push(...(await differencesOn(redis, cases, flags.length > 0)));
    } finally {
      await redis.stop();
    }
  };
  const [firstEnding, ...otherEndings] = ENDING_CASES;
  await compare([
    ...(program === undefined ? [] : [...SIZE_CASES_OF_REDIS_8, ...CASES_OF_REDIS_8]),
    ...SIZE_CASES,
    ...CASES,
    ...(IS_CLUSTER ? [] : CASES_OF_ONE_NODE),
    firstEnding!,
  ]);
  for (const ending of otherEndings) await compare([ending]);
  // The reference has all slots on one node.
  if (program !== undefined && !IS_CLUSTER)
    await compare(CASES_OF_A_CLUSTER, [
      "--cluster-enabled",
      "yes",
      "--cluster-port",
      String(await freePort()),
    ]);
  return differences;
}
