// Each release writes data, and is killed under load. This one must then open all of it: directories, backups, archives, feeds and standbys.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { HIGHEST_LEVEL, LOWEST_LEVEL, SeededRandom } from "../../../src/base/primitives/index";
import { buildRelease } from "../../integration/cluster/control/level/released";
import type { Release } from "../../integration/cluster/control/level/released";
import { readSample, writeSample } from "../../integration/cluster/control/level/sample-data";
import { eventually, pause } from "../../support/cluster/deadlines";
import { withCluster } from "../../support/cluster/process-cluster";
import type { ProcessCluster } from "../../support/cluster/process-cluster";
import { basalt, windowReaches } from "../../support/processes/archive-commands";
import { BasaltProcess, ENTRY, temporaryDirectory } from "../../support/processes/basalt-process";
import { RedisClient } from "../../support/processes/redis-client";
import { adminAddressOf, caughtUp, startStandby } from "../../support/processes/standbys";
import { PROTOCOLS, Tellers, booksOf, faultsOf } from "../archive/transfers";

const PORTS = ["--kv-port", "0", "--dynamodb-port", "0"];
const BOTH_WAYS = /stop all nodes[^]*commit dbb9d3d1[^]*Nothing was changed/;
/** The level, a write, and the read that shows it. */
const FEATURES = [
  [4, "HSETEX expiring-fields PXAT 4102444800000 FIELDS 1 f v", "HPEXPIRETIME expiring-fields FIELDS 1 f"],
  [4, "CONFIG SET slowlog-max-len 77", "CONFIG GET slowlog-max-len"],
  [5, 'JSON.SET document $ {"a":[1,2]}', "JSON.GET document $.a"],
  [5, "BF.ADD filter x", "BF.MEXISTS filter x y"],
  [5, "FT.CREATE names PREFIX 1 small SCHEMA name TEXT", "FT.SEARCH names ada NOCONTENT"],
  [9, "TS.ADD series 1000 1.5", "TS.RANGE series - +"],
] as const;

async function using<T>({ redisPort }: BasaltProcess, use: (client: RedisClient) => Promise<T>): Promise<T> {
  const client = await RedisClient.connect(redisPort);
  return use(client).finally(() => client.close());
}

const send = (server: BasaltProcess, ...commands: string[]) =>
  using(server, (client) => Promise.all(commands.map((command) => client.send(...command.split(" ")))));

/** The load changes the first reply, DBSIZE. ACL GETUSER lists a flag that the first release did not. */
const sampleOf = async (server: BasaltProcess) =>
  JSON.stringify((await using(server, readSample)).slice(1)).replace(',"sanitize-payload"', "");

describe.each([1, 4, 5, 6, 9] as const)("the release of level %i", (level) => {
  const seed = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1_000_000);
  const protocols = level === 1 ? (["redis"] as const) : PROTOCOLS;
  const features = FEATURES.filter(([since]) => since <= level);
  const servers: BasaltProcess[] = [];
  let release: Release;
  let directory: ReturnType<typeof temporaryDirectory>;
  const pathOf = (name: string) => join(directory.path, name);
  const optionsOf = (name: string, ...flags: string[]) => ({
    directory: pathOf(name),
    flags: [...PORTS, ...flags],
    spawned: (server: BasaltProcess) => void servers.push(server),
  });
  const administerOld = (cluster: ProcessCluster, ...words: string[]) =>
    promisify(execFile)(process.execPath, [release.entry, ...words, "--address", cluster.addressOf(1)]);

  beforeAll(async () => {
    process.stdout.write(`seed ${seed} (BASALT_TEST_SEED)\n`);
    release = await buildRelease(level);
  });
  afterAll(() => release.remove());
  beforeEach(() => {
    directory = temporaryDirectory("old-release");
  });
  afterEach(async () => {
    await Promise.all(servers.splice(0).map((server) => server.kill()));
    directory.remove();
  });

  test.each([1, 3])("%i nodes are killed under load, and everything opens whole", (size) =>
    withCluster({ size, shards: 3, entry: release.entry, flags: level > 1 ? PORTS : [] }, async (cluster) => {
      const nodes = cluster.running;
      const first = () => cluster.processOf(1);
      const tellers = new Tellers(cluster, new SeededRandom(seed), protocols);
      const someTransfers = () => {
        const done = () => tellers.transfers.filter(({ acknowledgedMs }) => acknowledgedMs < Infinity).length;
        const wanted = done() + 100;
        return eventually(60_000, "no transfers succeed", () => done() >= wanted || undefined);
      };
      const reads = features.map(([, , read]) => read);
      await send(first(), ...features.map(([, write]) => write));
      await using(first(), writeSample);
      // The first PFCOUNT stores its result in the sketch, which changes the digest.
      await sampleOf(first());
      const [sample, shown] = [await sampleOf(first()), await send(first(), ...reads)];
      expect(JSON.stringify(shown)).not.toMatch(/ERR|null/);
      /** With `ms`, the server must have exactly the transfers of that moment. */
      const expectWhole = async (server: BasaltProcess, ms?: number) => {
        expect(await sampleOf(server)).toBe(sample);
        await eventually(
          20_000,
          "the newer types differ",
          async () => JSON.stringify(await send(server, ...reads)) === JSON.stringify(shown) || undefined,
        );
        for (const protocol of protocols) {
          const books = await booksOf(server, protocol);
          books.delete("basalt:feed:receipts");
          expect(books.size).toBeGreaterThan(0);
          expect(faultsOf(books, tellers.transfers, protocol, ms)).toEqual({
            lost: [],
            early: [],
            sum: 0,
            wrong: [],
          });
        }
      };

      if (level >= 4) await tellers.createTable();
      if (level >= 4) await administerOld(cluster, "balancer", "off");
      if (level >= 6) expect(await send(first(), "FEED CREATE receipts MATCH receipt:*")).toEqual(["OK"]);
      if (level >= 5) await administerOld(cluster, "archive", "start", pathOf("archive"));
      if (level >= 5) await windowReaches(cluster.addressOf(1), Date.now());
      if (level >= 6)
        await startStandby(pathOf("archive"), { ...optionsOf("standby"), entry: release.entry });
      const working = tellers.run();
      let oldMs: number;
      try {
        await someTransfers();
        if (level >= 4) await administerOld(cluster, "backup", pathOf("backup"));
        oldMs = Date.now();
        await someTransfers();
        // The others go on for a moment, so the transactions that this node has begun are left in doubt.
        cluster.pause(size);
        await pause(200);
        await Promise.all([
          ...nodes.map((node) => cluster.kill(node)),
          ...servers.map((each) => each.kill()),
        ]);
        await Promise.all(nodes.map((node) => cluster.start(node, ENTRY)));
        await someTransfers();
      } finally {
        tellers.close();
        await working;
      }

      const newMs = Date.now() + 100;
      await expectWhole(first(), newMs);
      expect(await cluster.administer("upgrade", "finish")).toContain(`has level ${HIGHEST_LEVEL}.`);
      expect(await cluster.administer("shards", "add", "--move")).toContain("Shard 4 was added");
      await expectWhole(cluster.processOf(size), newMs);
      await cluster.raft("check");
      // Below level 6, this library could use the addresses of several nodes. Such a cluster keeps answering it.
      const [, slots] = await send(first(), "CLIENT SETINFO LIB-NAME rueidis", "CLUSTER SLOTS");
      expect(Array.isArray(slots)).toBe(level < 6 && size > 1);

      if (level < 4) return;
      const empty = await BasaltProcess.start(optionsOf("from-backup", "--admin-port", "0"));
      expect(await basalt("restore", pathOf("backup"), "--address", adminAddressOf(empty))).toMatch(/^0 /);
      await expectWhole(empty);

      if (level < 5) return;
      await windowReaches(cluster.addressOf(1), newMs);
      for (const ms of [oldMs, newMs]) {
        const moment = ["--at", new Date(ms).toISOString(), "--dir", pathOf(String(ms))];
        expect(await basalt("restore", pathOf("archive"), ...moment)).toMatch(/^0 /);
        await expectWhole(await BasaltProcess.start(optionsOf(String(ms))), ms);
      }

      if (level < 6) return;
      const [receipts, entries] = await send(first(), "KEYS receipt:*", "XRANGE basalt:feed:receipts - +");
      expect(
        String(entries)
          .match(/receipt:\d+/g)!
          .sort(),
      ).toEqual((receipts as string[]).sort());
      const standby = await startStandby(pathOf("archive"), optionsOf("standby"));
      await caughtUp(standby);
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      expect(await basalt("standby", "promote", "--force", "--address", adminAddressOf(standby))).toMatch(
        /^0 /,
      );
      await standby.stop();
      await expectWhole(await BasaltProcess.start(optionsOf("standby")), newMs);
    }),
  );

  if (level >= LOWEST_LEVEL) return;
  test("beside its nodes, this release neither starts nor joins, and changes nothing", () =>
    withCluster({ shards: 3, entry: release.entry }, async (cluster) => {
      await cluster.caughtUp(2);
      await cluster.kill(2);
      await expect(cluster.start(2, ENTRY)).rejects.toThrow(BOTH_WAYS);
      await cluster.start(2);
      await cluster.caughtUp(2);
      await expect(cluster.join(4, ENTRY)).rejects.toThrow(BOTH_WAYS);
      expect((await administerOld(cluster, "raft", "status")).stdout).not.toMatch(/^4 /m);
      expect(cluster.surprises.splice(0)).toHaveLength(2);
    }));

  if (level < 5) return;
  test.each([1, 3])("%i machines with two cores each open whole", (size) =>
    withCluster({ size, entry: release.entry, flags: ["--cores", "2"] }, async (cluster) => {
      const nodes = cluster.running;
      await using(cluster.processOf(1), writeSample);
      await sampleOf(cluster.processOf(1));
      const sample = await sampleOf(cluster.processOf(1));
      await Promise.all(nodes.map((node) => cluster.stop(node)));
      await Promise.all(nodes.map((node) => cluster.start(node, ENTRY)));
      await cluster.serves();
      expect(await sampleOf(cluster.processOf(size))).toBe(sample);
    }),
  );
});
