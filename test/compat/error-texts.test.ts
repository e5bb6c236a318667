// Asserts every error text of every command at least once:
//
// - Basalt answers each request in error-texts/ with exactly the text that is given there, and changes nothing.
// - redis-server, if it is installed, gives the same answer, unless differences.json explains the difference.
// - No error text of the sources is left out. Some errors cannot be provoked by a single request: a lost leader, a full
//   disk, limits of half a gigabyte. test/unit/protocols/redis/connection/rare-errors.test.ts asserts these.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ALL_COMMANDS, CommandTable } from "../../src/protocols/redis/index";
import { ACCESS_ERRORS } from "./error-texts/access";
import { CONNECTION_ERRORS } from "./error-texts/connections";
import { CURRENT_ERRORS } from "./error-texts/current";
import { ErrorClient, errorIn } from "./error-texts/error-client";
import { errorTextsOf } from "./error-texts/error-source";
import { POPULATION, wordsOf, wrongWords } from "./error-texts/error-text";
import type { ErrorText } from "./error-texts/error-text";
import { GEO_ERRORS } from "./error-texts/geo";
import { KEY_ERRORS } from "./error-texts/keys";
import { LIST_ERRORS } from "./error-texts/lists";
import { SERIALIZATION_ERRORS } from "./error-texts/serialization";
import { SCRIPT_ERRORS } from "./error-texts/scripts";
import { SERVER_ERRORS } from "./error-texts/server";
import { SORTED_SET_ERRORS } from "./error-texts/sorted-sets";
import { STREAM_ERRORS } from "./error-texts/streams";
import { VALUE_ERRORS } from "./error-texts/strings";
import { IS_CLUSTER, TestedServer } from "../support/cluster/tested-server";
import { REPOSITORY } from "../support/processes/basalt-process";
import { ADDED_COMMANDS } from "./newer-commands";
import { inSharedWords } from "./older-words";
import { ReferenceServer } from "./reference-server";
import { itemsOf } from "./typed-client";

/** For every command that needs arguments: a request with too few. */
const WRONG_WORDS: readonly ErrorText[] = new CommandTable(ALL_COMMANDS).everyCommand
  .filter(({ spec, name }) => Math.abs(spec.arity) > (name.includes("|") ? 2 : 1))
  .map(({ name }) => ({ request: name.replace("|", " "), text: wrongWords(name) }));

/** For every command with a fixed number of arguments: a request with one too many. */
const TOO_MANY_WORDS: readonly ErrorText[] = new CommandTable(ALL_COMMANDS).everyCommand
  .filter(({ spec, name }) => spec.arity > 0 && name !== "exec")
  .map(({ name, spec }) => {
    const words = name.split("|");
    while (words.length <= spec.arity) words.push("x");
    return { request: words, text: wrongWords(name) };
  });

const ALL: readonly ErrorText[] = [
  ...VALUE_ERRORS,
  ...SORTED_SET_ERRORS,
  ...GEO_ERRORS,
  ...LIST_ERRORS,
  ...STREAM_ERRORS,
  ...KEY_ERRORS,
  ...SERIALIZATION_ERRORS,
  ...CONNECTION_ERRORS,
  ...ACCESS_ERRORS,
  ...SERVER_ERRORS,
  ...SCRIPT_ERRORS,
  ...CURRENT_ERRORS,
  ...WRONG_WORDS,
  ...TOO_MANY_WORDS,
];

interface Server {
  readonly port: number;
  readonly admin: ErrorClient;
  readonly digests: boolean;
  /** The digest after the previous request, if it was taken. */
  digest?: unknown;
}

async function populate(port: number, digests: boolean): Promise<Server> {
  const admin = await ErrorClient.connect(port);
  const server = { port, admin, digests };
  for (const line of POPULATION) {
    const error = errorIn(await admin.ask(wordsOf(line)));
    if (error !== undefined) throw new Error(`${line}: ${error}`);
  }
  return server;
}

async function digestOf({ admin, digests }: Server): Promise<unknown> {
  return digests ? (await admin.ask(["DEBUG", "DIGEST"]))?.value : undefined;
}

/** Parameters that decide whether a client may connect. They must be set before it connects, all others afterwards. */
const OF_NEW_CLIENTS: readonly string[] = ["maxclients", "requirepass"];

/** Returns the server's error, and asserts that the request has not changed any data. */
async function provoke(
  server: Server,
  { request, before = [], setting }: ErrorText,
): Promise<string | undefined> {
  const { admin, port } = server;
  const comesLater = setting !== undefined && OF_NEW_CLIENTS.includes(setting[0]);
  let client = comesLater ? undefined : await ErrorClient.connect(port);
  for (const line of before) await client?.ask(wordsOf(line));
  const usual = setting === undefined ? "" : await parameterOf(admin, setting[0]);
  if (setting !== undefined) await admin.ask(["CONFIG", "SET", ...setting]);
  client ??= await ErrorClient.connect(port);
  const digest = (before.length === 0 ? server.digest : undefined) ?? (await digestOf(server));
  if (typeof request !== "string" && "bytes" in request) client.sendBytes(request.bytes);
  else client.send(typeof request === "string" ? await withAdmin(admin, wordsOf(request)) : request);
  const error = errorIn(await client.reply());
  if (setting !== undefined) await admin.ask(["CONFIG", "SET", setting[0], usual]);
  server.digest = error === undefined ? undefined : await digestOf(server);
  if (error !== undefined) expect(server.digest).toBe(digest);
  client.close();
  return error;
}

async function parameterOf(admin: ErrorClient, name: string): Promise<string> {
  const reply = await admin.ask(["CONFIG", "GET", name]);
  return reply === undefined ? "" : String(itemsOf(reply)[1]?.value);
}

async function withAdmin(admin: ErrorClient, words: readonly string[]): Promise<readonly string[]> {
  if (!words.includes("ADMIN")) return words;
  const id = String((await admin.ask(["CLIENT", "ID"]))?.value);
  return words.map((word) => (word === "ADMIN" ? id : word));
}

function shown({ request, before = [], setting }: ErrorText): string {
  const cut = (_key: string, part: unknown): unknown => (typeof part === "string" ? part.slice(0, 60) : part);
  const words = typeof request === "string" ? request : JSON.stringify(request, cut).slice(0, 60);
  return [...before, words, ...(setting ?? [])].join("; ");
}

/** In a cluster, FAILOVER finds replicas, and the limit of the key's leader counts. */
function needsNodeAlone({ text, setting }: ErrorText): boolean {
  return text.includes("requires connected replicas") || setting?.[0] === "proto-max-bulk-len";
}

let basalt: TestedServer | undefined;
let reference: ReferenceServer | undefined;

beforeAll(async () => {
  basalt = await TestedServer.start();
  reference = await ReferenceServer.startClosest(["--enable-debug-command", "yes"]);
  if (reference === undefined) console.log("redis-server is not installed: nothing is compared with it");
});

afterAll(async () => {
  await basalt?.close();
  await reference?.stop();
});

test("Basalt answers every wrong request with exactly the expected error, and changes nothing", async () => {
  const server = await populate(basalt!.redisPort, true);
  const answers: Record<string, string | undefined> = {};
  const cases = ALL.filter((each) => !IS_CLUSTER || !needsNodeAlone(each));
  for (const each of cases) answers[shown(each)] = await provoke(server, each);
  server.admin.close();
  expect(answers).toEqual(Object.fromEntries(cases.map((each) => [shown(each), each.text])));
});

test("redis-server gives the same errors, except for the differences that differences.json explains", async () => {
  if (reference === undefined) return;
  const file = join(REPOSITORY, "test", "compat", "differences.json");
  const ids = new Set((JSON.parse(readFileSync(file, "utf8")) as { id: string }[]).map(({ id }) => id));
  const { isOlder } = reference;
  const comparable = (text?: string): string | undefined =>
    isOlder && text !== undefined ? inSharedWords(text) : text;
  const server = await populate(reference.port, false);
  const answers: Record<string, string | undefined> = {};
  const wanted: Record<string, string | undefined> = {};
  for (const each of ALL) {
    const tooFew = /^ERR wrong number of arguments for '(.*)' command$/.exec(each.text)?.[1] ?? "";
    if (CURRENT_ERRORS.includes(each) || ADDED_COMMANDS.includes(tooFew)) continue;
    const answer = await provoke(server, each);
    // Many differences exist only with Redis 7.0.
    const agrees = each.difference === undefined || (!isOlder && answer === each.text);
    answers[shown(each)] = comparable(answer);
    wanted[shown(each)] = comparable(agrees ? each.text : each.redisText);
    if (each.difference !== undefined) expect(ids).toContain(each.difference);
  }
  server.admin.close();
  expect(answers).toEqual(wanted);
});

test("every error text of the sources is asserted", () => {
  const sources = errorTextsOf([
    join(REPOSITORY, "src/protocols/redis"),
    join(REPOSITORY, "src/database/access"),
    join(REPOSITORY, "src/formats/resp"),
  ]);
  expect(sources.length).toBeGreaterThan(80);
  // These tests assert the texts that no single request provokes.
  const units = join(REPOSITORY, "test/unit/protocols/redis");
  const rareTests = [
    "access/users",
    "cluster/cluster-mode",
    "cluster/failover",
    "cluster/sentinel",
    "cluster/shared-state",
    "connection/rare-errors",
    "connection/large-replies",
    "commands/collections/stream-groups",
    "commands/keys/serialization",
    "commands/server/scripts",
    "commands/time-series/commands",
    "commands/collections/long-names",
    "commands/server/checkpoints-in-a-cluster",
    "forwarding/exactly-once",
    "forwarding/forwarding",
    "several-groups/several-groups",
    "several-groups/spanning-errors",
    "scripting/libraries",
    "several-groups/one-moment",
    "several-groups/repeated-runs",
  ];
  const manager = join(REPOSITORY, "test/integration/protocols/http/manager/manager.test.ts");
  const cores = join(REPOSITORY, "test/integration/server/process/cores/one-server.test.ts");
  const libraries = join(REPOSITORY, "test", "integration", "cluster", "shown-cluster.test.ts");
  const rare = errorTextsOf([
    manager,
    cores,
    libraries,
    join(REPOSITORY, "test/integration/cluster/control/archive/standby.test.ts"),
    join(REPOSITORY, "test", "sim", "feeds", "feed-entries.test.ts"),
    ...rareTests.map((name) => join(units, `${name}.test.ts`)),
  ]);
  // Errors of scripts end with the place in the script.
  const given = ALL.map(({ text }) => text.replace(/ script: .*$/, ""));
  const asserted = [...given, ...rare.map(({ shown: text }) => text)];
  const missing = sources.filter(({ pattern }) => !asserted.some((text) => pattern.test(text)));
  expect(missing.map(({ shown: text }) => text)).toEqual([]);
});
