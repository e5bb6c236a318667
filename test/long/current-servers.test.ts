// Compares Basalt with Redis 8.8 and Valkey 9.1, which come from conda-forge. BASALT_TEST_SEED sets the seed of the random commands, and
// BASALT_COMPAT_COMMANDS their number.
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import type { TypedReply } from "../../src/formats/resp/index";
import { TestedServer } from "../support/cluster/tested-server";
import { CompatRun } from "../compat/compat-run";
import { REDIS_8, VALKEY_9 } from "../compat/current-dialects";
import { CURRENT_ERRORS, OWN_ERRORS, SLOT_ERRORS } from "../compat/error-texts/current";
import { errorIn } from "../compat/error-texts/error-client";
import { POPULATION, wordsOf } from "../compat/error-texts/error-text";
import { ProgramRun } from "../compat/lua-programs/program-run";
import { ADDED_COMMANDS } from "../compat/newer-commands";
import { differencesOfCases } from "../compat/options/case-run";
import { CURRENT_TAGS } from "../compat/random/random-current";
import { NEWEST_TAGS } from "../compat/random/random-newest";
import { ReferenceServer } from "../compat/reference-server";
import { freePort } from "../support/processes/free-ports";
import { withoutTimes } from "../compat/stream-replies";
import { TypedClient, fieldsOf, itemsOf, render } from "../compat/typed-client";
import { REPOSITORY, temporaryDirectory } from "../support/processes/basalt-process";
import { checker, run } from "./installation/programs";

const MINUTES = 60_000;
const stops: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const stop of stops.splice(0).reverse()) await stop();
});

async function reference(name: "redis-8" | "valkey-9", ...flags: string[]): Promise<ReferenceServer> {
  const server = await ReferenceServer.start(flags, checker(name));
  if (server === undefined) throw new Error(`${name} does not run`);
  stops.push(() => server.stop());
  return server;
}

async function basalt(): Promise<{ readonly port: number }> {
  const server = await TestedServer.start();
  stops.push(() => server.close());
  return { port: server.redisPort };
}

async function connect({ port }: { readonly port: number }): Promise<(line: string) => Promise<TypedReply>> {
  const client = await TypedClient.connect(port);
  stops.push(() => client.close());
  return (line) => client.call(...wordsOf(line));
}

test.each([
  ["redis-8", REDIS_8],
  ["valkey-9", VALKEY_9],
] as const)(
  "random commands get the same replies as from %s",
  async (name, dialect) => {
    const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
    const commands = Number(process.env["BASALT_COMPAT_COMMANDS"] ?? 60_000);
    const compared = new CompatRun(await reference(name), {
      seed,
      dialect,
      commands,
      restarts: 2,
      mustCover: [],
      mustTry: [],
    });
    await compared.run();
    const tags = dialect === REDIS_8 ? [...CURRENT_TAGS, ...NEWEST_TAGS] : CURRENT_TAGS;
    expect(tags.filter((tag) => compared.coverage.of(tag).succeeded === 0)).toEqual([]);
  },
  20 * MINUTES,
);

test(
  "random Lua programs have the results of Redis",
  async () => {
    const first = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000_000);
    const programs = await ProgramRun.connect(await reference("redis-8"), (await basalt()).port);
    stops.push(() => programs.close());
    for (let seed = first; seed < first + 20_000; seed++) expect(await programs.run(seed)).toBeUndefined();
  },
  20 * MINUTES,
);

test(
  "the options that no random command uses behave as in Redis",
  async () => expect(await differencesOfCases(checker("redis-8"))).toEqual([]),
  10 * MINUTES,
);

test(
  "Basalt has every command that both have, and describes the newer ones as Redis does",
  async () => {
    const [mine, redis, valkey] = [
      await connect(await basalt()),
      await connect(await reference("redis-8")),
      await connect(await reference("valkey-9")),
    ];
    const namesOf = async (ask: typeof mine): Promise<string[]> =>
      itemsOf(await ask("COMMAND LIST")).map(({ value }) => String(value));
    const [own, ofValkey] = [await namesOf(mine), await namesOf(valkey)];
    const missing = (await namesOf(redis)).filter((name) => ofValkey.includes(name) && !own.includes(name));
    const changeCluster =
      "addslots addslotsrange bumpepoch delslots delslotsrange failover flushslots forget meet replicate reset set-config-epoch setslot syncslots";
    expect(missing.sort()).toEqual([
      ...changeCluster.split(" ").map((name) => `cluster|${name}`),
      "migrate",
      "module|load",
      "module|loadex",
      "module|unload",
      "psync",
      "restore-asking",
    ]);
    for (const name of ADDED_COMMANDS.filter((each) =>
      /^(h(?!otkeys$)|msetex|delex|digest|increx|xnack|xcfgset|cluster\|slot)/.test(each),
    )) {
      const described = async (ask: typeof mine): Promise<string[]> => {
        const documents = fieldsOf([...fieldsOf(await ask(`COMMAND DOCS ${name}`)).values()][0]!);
        const words =
          render(documents.get("arguments") ?? documents.get("since")!).match(/"token" \S+/g) ?? [];
        return [render(await ask(`COMMAND INFO ${name}`)), render(documents.get("since")!), ...words];
      };
      expect(await described(mine)).toEqual(await described(redis));
    }
  },
  10 * MINUTES,
);

test(
  "the newer commands have the errors of Redis",
  async () => {
    const alone = await connect(await reference("redis-8"));
    const inCluster = await connect(
      await reference("redis-8", "--cluster-enabled", "yes", "--cluster-port", String(await freePort())),
    );
    for (const line of POPULATION) await alone(line);
    const [found, expected]: [unknown[], unknown[]] = [[], []];
    for (const each of CURRENT_ERRORS) {
      if (OWN_ERRORS.includes(each) || typeof each.request !== "string") continue;
      for (const line of each.before ?? []) await alone(line);
      found.push([
        each.request,
        errorIn(await (SLOT_ERRORS.includes(each) ? inCluster : alone)(each.request)),
      ]);
      expected.push([each.request, each.text]);
    }
    expect(found).toEqual(expected);
  },
  10 * MINUTES,
);

test(
  "the newer commands have the replies and events of Redis",
  async () => {
    const lines =
      `HSETEX h EX 99 FIELDS 3 a 1 b 2 c 3; HEXPIRE h 0 FIELDS 2 a a; HPERSIST h FIELDS 2 b z; HGETEX h PERSIST FIELDS 1 b;
    HGETEX h EX 99 FIELDS 1 b; HGETEX h PERSIST FIELDS 1 b; HSCAN h 0 MATCH b NOVALUES; OBJECT ENCODING h; HPEXPIRE h 20 FIELDS 1 c; WAIT;
    HGETDEL h FIELDS 2 b b; HSETEX h EX 0 FIELDS 1 a 1; HSETEX h PX 20 FIELDS 1 a 1; WAIT; EXISTS h; SET s 1; SET s 2 IFEQ 1 EX 99;
    SET s 3 IFEQ 1; MSETEX 2 s 1 t 2 KEEPTTL; XADD x 1-1 a 1; XADD x 2-1 a 2; XREAD COUNT 5 STREAMS x y + +; XDEL x 2-1; XREAD STREAMS x +;
    XREAD BLOCK 10 STREAMS y +; CLIENT KILL MAXAGE 999; EVAL "return os.clock() > 0" 0; EVAL "return os.exit == nil" 0`.split(
        /;\s+/,
      );
    const observed = async (server: { readonly port: number }): Promise<string[]> => {
      const ask = await connect(server);
      const listener = await TypedClient.connect(server.port);
      stops.push(() => listener.close());
      await ask("CONFIG SET notify-keyspace-events KA");
      await listener.call("PSUBSCRIBE", "__keyspace@*");
      const replies: string[] = [];
      for (const line of lines) {
        // Nobody reads the hash, so the servers have to find its fields by themselves.
        if (line === "WAIT") await sleep(2500);
        else replies.push(`${line}: ${render(await ask(line))}`);
      }
      await sleep(200);
      return [
        ...replies,
        ...(await listener.pipeline([["QUIT"]])).map(render).filter((text) => text.includes("pmessage")),
      ];
    };
    const [mine, theirs] = await Promise.all([
      observed(await basalt()),
      observed(await reference("redis-8")),
    ]);
    expect(mine.filter((text) => text.includes("hexpired"))).toHaveLength(2);
    expect(mine).toEqual(theirs);
  },
  10 * MINUTES,
);

test(
  "Redis loads an export with expiring fields, and CLUSTER SLOT-STATS counts its keys",
  async () => {
    const server = await basalt();
    const mine = await connect(server);
    const many = Array.from({ length: 2000 }, (_, i) => `f${i} ${i}`).join(" ");
    for (const key of ["small", "large"]) {
      await mine(
        `HSETEX ${key} PXAT 4000000000123 FIELDS ${key === "small" ? "2 f0 0 f1 1" : `2000 ${many}`}`,
      );
      await mine(`HSET ${key} f1 lasting`);
    }
    await mine("HSETEX all PXAT 4000000000456 FIELDS 1 f0 0");
    const directory = temporaryDirectory("export");
    stops.push(directory.remove);
    run(REPOSITORY, [
      "scripts/basalt",
      "export",
      join(directory.path, "dump.rdb"),
      "--server",
      `redis://127.0.0.1:${server.port}`,
    ]);
    const redis = await connect(await reference("redis-8", "--dir", directory.path));
    while (errorIn(await redis("DBSIZE")) !== undefined) await sleep(20);
    for (const key of ["small", "large", "all"]) {
      for (const line of [`HPEXPIRETIME ${key} FIELDS 3 f0 f1 f1999`, `HLEN ${key}`, `PTTL ${key}`])
        expect([line, render(await redis(line))]).toEqual([line, render(await mine(line))]);
    }
    const counted = itemsOf(await mine("CLUSTER SLOT-STATS ORDERBY KEY-COUNT LIMIT 4"));
    expect(counted.map((slot) => fieldsOf(itemsOf(slot)[1]!).get("key-count")?.value)).toEqual([1, 1, 1, 0]);
  },
  10 * MINUTES,
);

/** The commands and options of Redis 8.8 that Basalt lacks, by the reason. An option follows its command after a space. */
const LEFT_OUT: Readonly<Record<string, RegExp>> = {
  "Basalt has no arrays and no vector sets": /^(ar|v)[a-z]+$/,
  "Basalt changes its cluster and moves slots by itself":
    /^(migrate|restore-asking|psync|trimslots|cluster\|((add|del)slots(range)?|bumpepoch|failover|flushslots|forget|meet|migration|replicate|reset|set-config-epoch|setslot|syncslots))$/,
  "modules depend on Redis's internals": /^module\|(load|loadex|unload)$/,
  "only Redis's own log uses it": /^xidmprecord$/,
};

test(
  "every command and option of Redis 8.8 exists, or is left out for a reason",
  async () => {
    const [mine, redis] = [await connect(await basalt()), await connect(await reference("redis-8"))];
    const namesOf = async (ask: typeof mine): Promise<string[]> =>
      itemsOf(await ask("COMMAND LIST")).map(({ value }) => String(value).toLowerCase());
    const tokensOf = async (ask: typeof mine, name: string): Promise<string[]> => {
      const described = fieldsOf([...fieldsOf(await ask(`COMMAND DOCS ${name}`)).values()][0]!).get(
        "arguments",
      );
      return [...(described ? render(described) : "").matchAll(/"token" \$"([^"]+)"/g)].map(([, word]) =>
        word!.toUpperCase(),
      );
    };
    const own = await namesOf(mine);
    const missing: string[] = [];
    for (const name of await namesOf(redis)) {
      if (!own.includes(name)) missing.push(name);
      else {
        const known = await tokensOf(mine, name);
        for (const token of await tokensOf(redis, name))
          if (!known.includes(token)) missing.push(`${name} ${token}`);
      }
    }
    expect(await tokensOf(redis, "set")).toContain("IFDEQ");
    expect(missing.filter((each) => !Object.values(LEFT_OUT).some((names) => names.test(each)))).toEqual([]);
    expect(Object.values(LEFT_OUT).filter((names) => !missing.some((each) => names.test(each)))).toEqual([]);
    for (const name of missing.filter((each) => /^(ar|v)/.test(each)))
      expect(errorIn(await mine(name))).toContain("is not supported");
  },
  10 * MINUTES,
);

async function both(): Promise<TypedClient[]> {
  const clients = [
    await TypedClient.connect((await basalt()).port),
    await TypedClient.connect((await reference("redis-8")).port),
  ];
  stops.push(...clients.map((client) => () => client.close()));
  return clients;
}

test(
  "strings of every length have the digests and the bit operations of Redis",
  async () => {
    const random = new SeededRandom(1);
    const bytes = Buffer.from(Array.from({ length: 3_200_000 }, () => random.below(256))).toString("latin1");
    const lengths = [...Array(2200).keys(), 65_536, 65_537, 1 << 20, (1 << 20) + 1, 3_000_001];
    const commands = [
      ...lengths.flatMap((length) => [
        ["SET", "k", bytes.slice(length % 99, (length % 99) + length)],
        ["DIGEST", "k"],
      ]),
      ["SET", "a", bytes.slice(7, 1_500_000)],
      ["SETRANGE", "gap", "2500000", "end"],
      ["DIGEST", "gap"],
      ...["DIFF", "DIFF1", "ANDOR", "ONE"].flatMap((word) => [
        ["BITOP", word, "r", "a", "k", "none", "gap", "a"],
        ["DIGEST", "r"],
        ["BITOP", word, "r", "k", "a"],
        ["DIGEST", "r"],
      ]),
    ];
    const [mine, theirs] = await Promise.all((await both()).map((client) => client.pipeline(commands)));
    expect(mine!.map(render)).toEqual(theirs!.map(render));
  },
  10 * MINUTES,
);

test(
  "released entries and the ids of producers behave as in Redis, also in payloads that the servers exchange",
  async () => {
    const clients = await both();
    const random = new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 8));
    const id = (): number => random.between(1, 150);
    const consumer = (): string => random.pick(["a", "b"]);
    const forms = [
      () =>
        `XNACK x g ${random.pick(["SILENT", "FAIL", "FATAL"])} IDS 3 ${id()} ${id()} ${id()} ${random.pick(["", "FORCE", "RETRYCOUNT 7"])}`,
      // Only released entries are idle for so long.
      () => `XREADGROUP GROUP g ${consumer()} COUNT 2 CLAIM 99999999 STREAMS x >`,
      () => `XCLAIM x g ${consumer()} 99999999 ${id()} ${id()}`,
      () => `XAUTOCLAIM x g ${consumer()} 99999999 ${id()} COUNT 1 JUSTID`,
      () =>
        random.pick([
          `XACK x g ${id()}`,
          "XPENDING x g",
          `XPENDING x g ${id()} + 20`,
          `XPENDING x g - + 9 ${consumer()}`,
        ]),
      () => `XADD y IDMP p${random.below(9)} ${random.below(40)} * f v`,
      () => (random.chance(0.01) ? `XCFGSET y IDMP-MAXSIZE ${random.pick([3, 30])}` : "XLEN y"),
    ];
    const compare = async (line: string): Promise<void> => {
      const [mine, theirs] = await Promise.all(clients.map((client) => client.call(...wordsOf(line.trim()))));
      expect([line, withoutTimes(mine!)]).toEqual([line, withoutTimes(theirs!)]);
    };
    for (let at = 1; at <= 140; at++) await compare(`XADD x ${at} f v`);
    for (const line of ["XGROUP CREATE x g 0", "XNACK x g FAIL IDS 1 9 FORCE", "XADD y IDMP p i * f v"])
      await compare(line);
    for (let round = 0; round < 6; round++) {
      for (let step = 0; step < 500; step++) await compare(random.pick(forms)());
      for (const key of ["x", "y"]) {
        const payloads = await Promise.all(clients.map((client) => client.call("DUMP", key)));
        for (const [at, client] of clients.entries())
          expect(
            render(await client.call("RESTORE", key, "0", String(payloads[1 - at]!.value), "REPLACE")),
          ).toContain("OK");
      }
      await compare("XINFO STREAM y");
      await compare("XPENDING x g - + 200");
    }
  },
  10 * MINUTES,
);
