// Schedules of recoveries that few seeds reach.
import { slotOfString } from "../../../src/base/primitives/index";
import { planRecovery } from "../../../src/cluster/control/index";
import type { CallName } from "../../../src/cluster/control/moves/move-messages";
import { readPendingPart } from "../../../src/database/kv/index";
import { KeySet } from "../../../src/database/routing/index";
import { Store } from "../../integration/cluster/control/health/advice-case";
import {
  S,
  attributeDefinitions,
  indexRequest,
  tableRequest,
} from "../../unit/protocols/dynamodb/table-cluster";
import { around } from "../hooks";
import { TableClients } from "../shards/table-clients";
import { BareCluster } from "./bare-cluster";
import type { BareOptions, Member } from "./bare-cluster";
import { start } from "./forgotten-writes";
import { recover } from "./recovery-world";

const NAMES = Array.from({ length: 60 }, (_, at) => `key${at}`);

function keyIn({ node }: Member, group: number, prefix = ""): string {
  return NAMES.find((name) => node!.shards.catalog.routes.groupOf(slotOfString(prefix + name)) === group)!;
}

/** From now on, the node gets no entries of this group. */
function freeze({ node }: Member, group: number): void {
  const { host } = node!.shards;
  around(host, "receive", (receive, batch) =>
    receive({
      ...batch,
      messages: batch.messages.filter((each) => each.group !== group || each.message.entries.length === 0),
    }),
  );
}

/** Three nodes and three shards, all led by node 2. */
function withCluster(
  script: (cluster: BareCluster, survivor: Member, other: Member) => Promise<void>,
): Promise<void> {
  return BareCluster.founded({ config: { shards: 3 } }, async (cluster) => {
    const leadsAll = async (): Promise<boolean> => {
      for (const group of [1, 2, 3])
        await cluster
          .leaderOf(group)
          ?.inProcess((node) => Promise.resolve(node.shards.groups.of(group)!.raft.transferLeadership(2)));
      return [1, 2, 3].every((group) => cluster.leaderOf(group)?.nodeId === 2);
    };
    await cluster.until("node 2 leads", leadsAll);
    await cluster.send(cluster.member(2), `MSET ${NAMES.map((name) => `${name} old`).join(" ")}`);
    await cluster.sleep(1000);
    await script(cluster, cluster.member(1), cluster.member(2));
  });
}

function load(member: Member, name: string, result: number): Promise<unknown> {
  const code = `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`;
  const client = member.connect();
  return client.send("FUNCTION", "LOAD", "REPLACE", code).finally(client.close);
}

async function loseOthers(cluster: BareCluster, ask = cluster.ask): Promise<void> {
  await cluster.sleep(500);
  for (const node of [2, 3]) cluster.member(node).end("powerLoss");
  await cluster.sleep(2000);
  await recover(cluster, cluster.member(1), ask);
}

test.each<[number, CallName | undefined]>([
  [1, undefined],
  [2, undefined],
  [3, undefined],
  [3, "end"],
])("a moved key survives if shard %d has missed the whole move, which is held at %s", (behind, heldAt) =>
  withCluster(async (cluster, survivor, leader) => {
    const key = keyIn(survivor, 2);
    const { moves } = leader.node!.shards;
    around(moves, "answer", (answer, envelope, body) =>
      envelope.name === heldAt ? Promise.resolve({ answer: null }) : answer(envelope, body),
    );
    freeze(survivor, behind);
    const keys = KeySet.ofSlots(slotOfString(key), slotOfString(key) + 1);
    await leader.inProcess((node) => node.cluster!.jobs.submit({ kind: "move", shard: 3, keys }, "operator"));
    await cluster.until(
      "the key has moved",
      () => leader.node!.shards.catalog.routes.groupOf(slotOfString(key)) === 3,
    );
    await loseOthers(cluster);
    // Once the source has deleted its rows, only the target had them.
    const isLost = behind === 3 && heldAt === undefined;
    expect(await cluster.send(survivor, `EXISTS ${key}`)).toBe(Number(!isLost));
    expect(await cluster.send(survivor, "DBSIZE")).toBe(NAMES.length - Number(isLost));
    expect(await cluster.send(survivor, `APPEND ${key} !`)).toBe(isLost ? 1 : 4);
    const { jobs } = survivor.node!.cluster!;
    await survivor.inProcess(() => jobs.submit({ kind: "move", shard: 1, keys }, "operator"));
    await cluster.until("the key moves again", () => jobs.list().at(-1)?.state === "done");
    expect(await cluster.send(survivor, `STRLEN ${key}`)).toBe(isLost ? 1 : 4);
  }),
);

test("a key stays in one shard if a target that has missed its move takes a write during the recovery", () =>
  withCluster(async (cluster, survivor, leader) => {
    const key = keyIn(survivor, 2);
    const { moves } = leader.node!.shards;
    around(moves, "answer", (answer, envelope, body) =>
      envelope.name === "end" ? Promise.resolve({ answer: null }) : answer(envelope, body),
    );
    freeze(survivor, 3);
    const keys = KeySet.ofSlots(slotOfString(key), slotOfString(key) + 1);
    await leader.inProcess((node) => node.cluster!.jobs.submit({ kind: "move", shard: 3, keys }, "operator"));
    await cluster.until("the key has moved", () => keyIn(survivor, 2) !== key);
    await cluster.sleep(500);
    for (const node of [2, 3]) cluster.member(node).end("powerLoss");
    await cluster.sleep(2000);
    let written: unknown;
    await recover(cluster, survivor, async (address, name, request) => {
      if (name === "mendOwners") written ??= await cluster.send(survivor, `SET ${key} stray`);
      return cluster.ask(address, name, request);
    });
    expect(written).toEqual(expect.stringMatching("OK"));
    expect(await cluster.send(survivor, "DBSIZE")).toBe(NAMES.length);
  }));

test("keys come back from a shard that the surviving catalog has never had", () =>
  withCluster(async (cluster, survivor, leader) => {
    freeze(survivor, 1);
    const { jobs } = leader.node!.cluster!;
    await leader.inProcess(() => jobs.submit({ kind: "split", shard: 2 }, "operator"));
    await cluster.until("the shard is split", () => jobs.list()[0]?.state === "done");
    await loseOthers(cluster);
    expect(await cluster.send(survivor, `MSET ${NAMES.map((name) => `${name} new`).join(" ")}`)).toEqual(
      expect.stringMatching("OK"),
    );
    expect(await cluster.send(survivor, "DBSIZE")).toBe(NAMES.length);
  }));

test("half of an MSET remains without locking its keys, and the plan shows the times that differ", () =>
  withCluster(async (cluster, survivor, leader) => {
    const [one, other] = [keyIn(survivor, 2), keyIn(survivor, 3)];
    freeze(survivor, 3);
    await cluster.send(leader, `MSET ${one} newer ${other} newer`);
    await cluster.sleep(500);
    for (const node of [2, 3]) cluster.member(node).end("powerLoss");
    await cluster.sleep(2000);
    const [, second, third] = (await planRecovery(cluster.ask, survivor.address)).shards;
    expect(second!.kept!.lastMs).toBeGreaterThan(third!.kept!.lastMs);
    await recover(cluster, survivor);
    expect([
      await cluster.send(survivor, `APPEND ${one} !`),
      await cluster.send(survivor, `APPEND ${other} !`),
    ]).toEqual([6, 4]);
  }));

test.each([false, true])(
  "shard 1 is recovered while it waits for the end of a round, with a restart: %s",
  (restarts) =>
    withCluster(async (cluster, survivor, leader) => {
      const [one, other] = [keyIn(survivor, 1), keyIn(survivor, 3)];
      const { raft } = survivor.node!.shards.first;
      const { lastIndex } = raft.status;
      void cluster.send(leader, `MSET ${one} newer ${other} newer`);
      while (raft.status.lastIndex === lastIndex) await cluster.sleep(0.05);
      for (const node of [2, 3]) cluster.member(node).end("powerLoss");
      await cluster.sleep(2000);
      if (restarts) {
        const onlyFirst: typeof cluster.ask = (...call) =>
          raft.isAlone ? Promise.reject(new Error("Ctrl-C")) : cluster.ask(...call);
        await expect(recover(cluster, survivor, onlyFirst)).rejects.toThrow("Ctrl-C");
        await cluster.sleep(1000);
        survivor.end("kill");
        await start(cluster, survivor);
      }
      let wasPending = false;
      await recover(cluster, survivor, (...call) => {
        wasPending ||= readPendingPart(survivor.node!.options.disk.storage, 1) !== undefined;
        return cluster.ask(...call);
      });
      expect(wasPending).toBe(true);
      expect(await cluster.send(survivor, `DEL ${one} ${other}`)).toBe(2);
    }),
);

test.each([1, 2])("a global index is whole if shard %d has missed its creation", (behind) =>
  withCluster(async (cluster, survivor) => {
    const [tables, TableName] = [new TableClients(cluster.stage, cluster.random), "things"];
    const indexed = async () =>
      (await tables.persist("Scan", { TableName, IndexName: "byX" }, /backfilling/)).Items;
    await tables.persist("CreateTable", tableRequest(TableName, "pk:S"));
    for (const name of NAMES)
      await tables.persist("PutItem", { TableName, Item: { pk: S(name), x: S("x") } });
    await cluster.sleep(1000);
    freeze(survivor, behind);
    const GlobalSecondaryIndexUpdates = [{ Create: indexRequest("byX", ["x:S"]) }];
    const AttributeDefinitions = attributeDefinitions("x:S");
    await tables.persist(
      "UpdateTable",
      { TableName, AttributeDefinitions, GlobalSecondaryIndexUpdates },
      /exists/,
    );
    await cluster.sleep(3000);
    await loseOthers(cluster);
    await cluster.until("the index can be read", async () => (await indexed()) !== undefined);
    expect(await indexed()).toHaveLength(NAMES.length);
  }),
);

test("a table that is created during a recovery does not replace one that shard 1 has missed", () =>
  withCluster(async (cluster, survivor) => {
    const tables = new TableClients(cluster.stage, cluster.random);
    const create = (name: string) => tables.persist("CreateTable", tableRequest(name, "pk:S"), /InUse/);
    const count = async (TableName: string) => (await tables.persist("Scan", { TableName })).Items!.length;
    await create("known");
    await cluster.sleep(1000);
    freeze(survivor, 1);
    await create("missed");
    for (const name of NAMES) await tables.persist("PutItem", { TableName: "missed", Item: { pk: S(name) } });
    const interrupted = loseOthers(cluster, (address, name, request) =>
      name === "surveyTables" ? Promise.reject(new Error("Ctrl-C")) : cluster.ask(address, name, request),
    );
    await expect(interrupted).rejects.toThrow("Ctrl-C");
    await Promise.all([create("early"), cluster.sleep(5000).then(() => recover(cluster, survivor))]);
    expect(await count("early")).toBe(0);
    expect(await count("missed")).toBeGreaterThan(0);
  }));

test("a shard without a copy begins again while shard 1 waits for it with all keys locked", () =>
  BareCluster.founded({ config: { shards: 4, replicas: 1 } }, async (cluster) => {
    const survivor = cluster.leaderOf(1)!;
    const records = survivor.node!.shards.transactions["participants"].get(1)!["records"];
    void cluster.send(survivor, "FLUSHALL");
    while (records.isEmpty) await cluster.sleep(0.01);
    for (const member of cluster.members) if (member !== survivor) member.end("powerLoss");
    await cluster.sleep(2000);
    expect((await recover(cluster, survivor)).shards.map(({ fate }) => fate)).toContain("empty");
    expect(await cluster.send(survivor, `MSET ${NAMES.join(" ")}`)).toBe("OK");
  }));

test.each([1, 3])(
  "all shards have the libraries and feeds of shard 1 if shard %d has missed their changes",
  (behind) =>
    withCluster(async (cluster, survivor, leader) => {
      const inAllShards = (command: (key: string) => string): Promise<unknown[]> =>
        Promise.all([1, 2, 3].map((group) => cluster.send(survivor, command(keyIn(survivor, group)))));
      await load(leader, "replaced", 1);
      await load(leader, "deleted", 1);
      await cluster.send(leader, "FEED CREATE early MATCH key*");
      await cluster.sleep(1000);
      freeze(survivor, behind);
      await load(leader, "replaced", 2);
      await cluster.send(leader, "FUNCTION DELETE deleted");
      await cluster.send(leader, "FEED CREATE late MATCH key*");
      await loseOthers(cluster);
      const [result, feed] = behind === 1 ? [1, "early"] : [2, "late"];
      expect(await inAllShards((key) => `FCALL replaced 1 ${key}`)).toEqual([result, result, result]);
      const deleted = await inAllShards((key) => `FCALL deleted 1 ${key}`);
      expect(deleted.filter((reply) => reply === 1)).toHaveLength(behind === 1 ? 3 : 0);
      await inAllShards((key) => `APPEND ${key} !`);
      const appends = async (): Promise<number | undefined> =>
        JSON.stringify(await cluster.send(survivor, `XRANGE basalt:feed:${feed} - +`)).match(/append/g)
          ?.length;
      await cluster.until("the feed has a write of each shard", async () => (await appends()) === 3, 15_000);
    }),
);

test("a feed goes on after a gap if one shard has lost a mark", () =>
  withCluster(async (cluster, survivor, leader) => {
    const feed = keyIn(survivor, 3, "basalt:feed:");
    await cluster.send(leader, `FEED CREATE ${feed} MATCH key*`);
    await cluster.sleep(1000);
    // Shard 2 has the mark in its outbox, and waits for shard 3.
    const { feeds } = leader.node!.shards.groups.of(3)!.evaluator;
    Object.assign(feeds, { onBacklog: undefined, onRecord: undefined });
    freeze(survivor, 3);
    await cluster.send(leader, `FEED MARK ${feed} half`);
    await loseOthers(cluster);
    await cluster.send(survivor, `SET ${keyIn(survivor, 2)} later`);
    const entries = async (): Promise<string> =>
      JSON.stringify(await cluster.send(survivor, `XRANGE basalt:feed:${feed} - +`));
    await cluster.until("the feed has the later write", async () => /gap.*set/.test(await entries()), 15_000);
    expect(await entries()).not.toContain("half");
  }));

test.each([
  ["the changed keys", [2]],
  ["the stream", [3]],
  ["both", [2, 3]],
])("a feed has one gap and all later changes if the shards of %s go back", (_, frozen) =>
  withCluster(async (cluster, survivor, leader) => {
    const [feed, key] = [keyIn(survivor, 3, "basalt:feed:"), keyIn(survivor, 2)];
    await cluster.send(leader, `FEED CREATE ${feed} MATCH key* VALUES 20`);
    await cluster.send(leader, `SET ${key} kept`);
    await cluster.sleep(1000);
    for (const group of frozen) freeze(survivor, group);
    for (let count = 0; count < 5; count++) await cluster.send(leader, `SET ${key} lost`);
    await loseOthers(cluster);
    await cluster.sleep(2000);
    await cluster.send(survivor, `SET ${key} later`);
    const entries = async (): Promise<string> =>
      JSON.stringify(await cluster.send(survivor, `XRANGE basalt:feed:${feed} - +`));
    await cluster.until("the feed has the later write", async () => /later/.test(await entries()), 15_000);
    expect((await entries()).match(/gap|later/g)).toEqual(["gap", "later"]);
  }),
);

test("a lost majority that reaches no survivor learns of the recovery from the archive, and leaves that alone", () => {
  const store = new Store();
  const options: BareOptions = { archiveFor: (life) => () => Promise.resolve(store.filesFor(life)) };
  return BareCluster.founded(options, async (cluster) => {
    const place = {
      target: "/archive",
      endpoint: "",
      keyFile: "",
      keepMs: 3_600_000,
      maxWaitingBytes: 1 << 30,
    };
    await cluster.ask(cluster.leaderOf(1)!.address, "startArchive", place);
    await cluster.sleep(3000);
    await loseOthers(cluster);
    await cluster.sleep(30_000);
    cluster.member(1).end("kill");
    await cluster.sleep(100);
    const before = new Map(store.objects);
    const lost = [cluster.member(2), cluster.member(3)];
    for (const member of lost) member.boot();
    await cluster.sleep(40_000);
    expect(lost.flatMap(({ exit }) => exit?.message ?? [])).toEqual([
      expect.stringContaining("by `basalt recover`"),
    ]);
    expect(store.objects).toEqual(before);
  });
});

test("a node that the command cannot reach is not lost while a survivor does", () =>
  withCluster(async (cluster, survivor) => {
    cluster.member(3).end("kill");
    await cluster.sleep(2000);
    const withoutSecond: typeof cluster.ask = (address, ...call) =>
      cluster.ask(address.replace("n2", "nowhere"), ...call);
    await expect(recover(cluster, survivor, withoutSecond)).rejects.toThrow(
      /Node 2 is not lost.*Nothing was changed/,
    );
    expect((await recover(cluster, survivor)).isNeeded).toBe(false);
    expect(survivor.node!.shards.bans.all).toEqual([]);
  }));

test("a node takes no change from a run that another one has overtaken, and none with bad input", () =>
  withCluster(async ({ ask }, { address }) => {
    const { cluster, node, incarnation } = await ask(address, "surveyNode", {});
    const force = { attempt: "first", shard: 1, lastIndex: 1, lastTerm: 1, term: 99, surviving: [] };
    await expect(
      ask(address, "beginRecovery", { attempt: "first", cluster: "other", lost: [], emptyShards: [] }),
    ).rejects.toThrow("cluster of node 1");
    await expect(
      ask(address, "beginRecovery", {
        attempt: "first",
        cluster,
        lost: [{ node, incarnation }],
        emptyShards: [],
      }),
    ).rejects.toThrow("not lost");
    for (const attempt of ["first", "second"])
      await ask(address, "beginRecovery", { attempt, cluster, lost: [], emptyShards: [] });
    await expect(ask(address, "forceShard", force)).rejects.toThrow("Another run");
    await expect(ask(address, "forceShard", { ...force, attempt: "second" })).rejects.toThrow("has changed");
    const after = '\x01{"owned":{"slots":[9,1],"ordered":[]}}';
    const mend = {
      attempt: "second",
      shard: 1,
      before: "",
      after: "",
      copiesFirst: false,
      tables: Buffer.alloc(0),
    };
    for (const bad of [{ after }, { tables: Buffer.from("x") }])
      await expect(ask(address, "mendShard", { ...mend, ...bad })).rejects.toThrow("damaged");
    const places = [{ shard: 2, epoch: 1, settledEpoch: 0, voters: [], learners: [], leaving: [] }];
    await expect(
      ask(address, "mendPlaces", { attempt: "second", catalogVersion: 2, places, highestPartner: 0 }),
    ).rejects.toThrow("invalid");
  }));
