// Tests how leaders follow their clients, on a model of a cluster. Each node has a balancer, and that of shard 1's leader decides.
import { SeededRandom, nodeOfCore } from "../../../../../src/base/primitives/index";
import type { LeaderTuning } from "../../../../../src/cluster/control/balancer/leaders/leader-tuning";
import type { ModelClients } from "../../../../sim/balancer/model-clients";
import { FULL_LOAD, GiB, ModelCluster } from "../../../../sim/balancer/model-cluster";

const MINUTE = 60;
const FIRST_NODES = [1, 2, 3];
const ALL_NODES = { 1: 1 / 3, 2: 1 / 3, 3: 1 / 3 };
const LIGHT = FULL_LOAD / 10;
const HEAVY = 10 * FULL_LOAD;
/** Leaders apart then serve 1.07 times as much as leaders together. Without this cost, they serve twice as much. */
const LITTLE_GAIN = { entrances: ALL_NODES, wanted: HEAVY, costApart: 2 };

type Tuning = Partial<LeaderTuning>;

/** The balancer has just evened out the leaders, so they rest. Shard 1 has keys unless there are more nodes than copies. */
async function started(leaderTuning: Tuning = {}, nodes = 3, shards = 3, zoneOf?: (node: number) => string) {
  const cluster = new ModelCluster(nodes, zoneOf, { leaderTuning, hasBalancerOnEachNode: true });
  cluster.noise = 0.02;
  if (nodes === 3) cluster.shards.get(1)!.slots = 1024;
  while (cluster.data.length < shards) cluster.addShard(FIRST_NODES, { bytes: GiB });
  await cluster.pass(nodes === 3 ? 6 : 3 * MINUTE);
  cluster.actions.length = 0;
  return cluster;
}

const leadersOf = ({ data }: ModelCluster): number[] => data.map(({ leader }) => leader);
const nodesThatLead = (cluster: ModelCluster): number => new Set(leadersOf(cluster)).size;
const setsOf = ({ data }: ModelCluster): Set<string> =>
  new Set(data.map(({ voters }) => voters.toSorted().join()));
const reasonsOf = ({ balancer, survey }: ModelCluster): string =>
  balancer
    .explainLeaders(survey.picture())
    .map(({ reason }) => reason)
    .join("\n");

async function stepsWithin(cluster: ModelCluster, seconds: number): Promise<number> {
  const { length } = cluster.actions;
  await cluster.pass(seconds);
  return cluster.actions.length - length;
}

/** Each must hold, and must fail with its canary: a balancer without the rule in question. */
const RULES: readonly [name: string, canary: Tuning, check: (tuning: Tuning) => Promise<void>][] = [
  [
    "a few requests move nothing",
    { leastRequests: 1 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [{ entrances: { 2: 1 }, wanted: 30 }];
      expect(await stepsWithin(cluster, MINUTE)).toBe(0);
    },
  ],
  [
    "short bursts move nothing",
    { delaysMs: [0] },
    async (tuning) => {
      const cluster = await started(tuning);
      for (const node of [2, 2, 3, 1, 2]) {
        cluster.clients = [{ entrances: { [node]: 1 }, wanted: HEAVY }];
        await cluster.pass(3);
        cluster.clients = [];
        await cluster.pass(5);
      }
      expect(cluster.actions).toEqual([]);
    },
  ],
  [
    "leaders stop following clients that keep changing their node",
    { delaysMs: [4000] },
    async (tuning) => {
      const cluster = await started(tuning);
      for (let turn = 0; turn < 40; turn++) {
        cluster.clients = [{ entrances: { [2 + (turn % 2)]: 1 }, wanted: LIGHT }];
        await cluster.pass(12);
      }
      expect(cluster.actions.filter(({ second }) => second > MINUTE)).toEqual([]);
    },
  ],
  [
    "entrances whose shares waver keep one node as the leader",
    { lead: 1 },
    async (tuning) => {
      const cluster = await started(tuning);
      const random = new SeededRandom(1);
      for (let turn = 0; turn < 30; turn++) {
        const share = (): number => 0.3 + random.below(10) / 100;
        cluster.clients = [{ entrances: { 1: share(), 2: share(), 3: share() }, wanted: LIGHT }];
        await cluster.pass(10);
      }
      expect(leadersOf(cluster)).toEqual([1, 1, 1]);
      expect(cluster.actions).toHaveLength(2);
    },
  ],
  [
    "leaders of a saturated node come back within seconds if spreading gains little",
    { leastGain: 1 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [LITTLE_GAIN];
      await cluster.pass(80);
      expect(cluster.actions).toHaveLength(6);
      expect(nodesThatLead(cluster)).toBe(1);
      expect(reasonsOf(cluster)).toMatch(/a trial has measured \d+ requests a second together/);
    },
  ],
  [
    "a saturation of less than a minute causes no trial",
    { saturatedMs: 0 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [LITTLE_GAIN];
      expect(await stepsWithin(cluster, MINUTE)).toBe(2);
    },
  ],
  [
    "gathered leaders stay although their node is slow at first",
    { warmUpSeconds: 0 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.coldSeconds = 9;
      cluster.clients = [LITTLE_GAIN];
      expect(await stepsWithin(cluster, MINUTE)).toBe(2);
    },
  ],
  [
    "invitations that clients ignore become rare",
    { reinviteMs: 0 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [{ entrances: { 1: 1 }, wanted: HEAVY, readsMapEvery: 3 }];
      await cluster.pass(20);
      expect(cluster.actions).toHaveLength(6);
      expect(leadersOf(cluster)).toEqual([1, 1, 1]);
      await cluster.pass(9 * MINUTE);
      expect(await stepsWithin(cluster, 20 * MINUTE)).toBe(4);
    },
  ],
  [
    "trials that fail become rare",
    { retrialMs: 0 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [LITTLE_GAIN];
      await cluster.pass(80);
      expect(await stepsWithin(cluster, 4 * MINUTE)).toBe(0);
      // Two leaders leave and return, after five and after fifteen minutes.
      expect(await stepsWithin(cluster, 25 * MINUTE)).toBe(8);
    },
  ],
  [
    "leaders spread again when clients come that know the shards",
    { routedShare: 2 },
    async (tuning) => {
      const cluster = await started(tuning);
      cluster.clients = [{ entrances: { 2: 1 }, wanted: LIGHT }];
      await cluster.pass(10);
      cluster.clients = [{ entrances: "leaders", wanted: LIGHT }];
      await cluster.pass(20);
      expect(nodesThatLead(cluster)).toBe(3);
      expect(reasonsOf(cluster)).toContain("their clients know the shards");
      expect(await stepsWithin(cluster, 2 * MINUTE)).toBe(0);
    },
  ],
  [
    "copies do not move for a short use of several shards",
    { togetherMs: 0 },
    async (tuning) => {
      const cluster = await started(tuning, 6, 4);
      cluster.clients = [{ entrances: { 2: 1 }, wanted: LIGHT, spanning: 1 }];
      await cluster.pass(20);
      expect(cluster.actions.map(({ kind }) => kind)).not.toContain("moveReplica");
    },
  ],
];

describe.each(RULES)("%s", (_, canary, check) => {
  test("holds", () => check({}));
  test("fails with its canary", () => expect(check(canary)).rejects.toHaveProperty("matcherResult"));
});

describe("one entrance", () => {
  test("gets all leaders within seconds, although they rest, and keeps them when it is saturated", async () => {
    const cluster = await started();
    cluster.clients = [{ entrances: { 2: 1 }, wanted: HEAVY }];
    await cluster.pass(7);
    expect(leadersOf(cluster)).toEqual([2, 2, 2]);
    expect(await stepsWithin(cluster, 12 * MINUTE)).toBe(0);
    expect(reasonsOf(cluster)).toBe("node 2 is to lead them, because their requests arrive there");
  });

  test("is followed when it changes, and keeps the leaders for ten idle minutes", async () => {
    const cluster = await started();
    for (const node of [2, 3, 1]) {
      cluster.clients = [{ entrances: { [node]: 1 }, wanted: LIGHT }];
      await cluster.pass(20);
      expect(leadersOf(cluster)).toEqual([node, node, node]);
    }
    cluster.clients = [];
    expect(await stepsWithin(cluster, 9 * MINUTE)).toBe(0);
    await cluster.pass(2 * MINUTE);
    expect(nodesThatLead(cluster)).toBe(3);
  });

  test("for each shard gives each its own leader", async () => {
    const cluster = await started();
    cluster.clients = FIRST_NODES.map((shard) => ({
      entrances: { [4 - shard]: 1 },
      wanted: shard * LIGHT,
      shards: [shard],
    }));
    await cluster.pass(10);
    expect(leadersOf(cluster)).toEqual([3, 2, 1]);
  });

  test("gets the only shard later, and does not cause a split", async () => {
    const cluster = await started({}, 3, 1);
    cluster.clients = [{ entrances: { 2: 1 }, wanted: HEAVY }];
    expect(await stepsWithin(cluster, 12)).toBe(0);
    expect(await stepsWithin(cluster, 6)).toBe(1);
    expect(await stepsWithin(cluster, 5 * MINUTE)).toBe(0);
    expect(cluster.reasons).toEqual([expect.stringContaining("one node would lead both halves")]);
  });

  test("that fails hands its leaders to the next one", async () => {
    const cluster = await started();
    cluster.clients = [{ entrances: { 2: 1 }, wanted: LIGHT }];
    await cluster.pass(10);
    cluster.nodes.get(2)!.isUp = false;
    cluster.clients = [{ entrances: { 3: 1 }, wanted: LIGHT }];
    await cluster.pass(12);
    expect(leadersOf(cluster)).toEqual([3, 3, 3]);
  });

  test("moves nothing while the balancer is off, or on a server with several cores", async () => {
    const off = await started();
    off.settings = { mode: "off", draining: [] };
    const cores = await started();
    for (const machine of FIRST_NODES) cores.join("", nodeOfCore(machine, 2));
    await cores.pass(15 * MINUTE);
    for (const cluster of [off, cores]) {
      cluster.clients = [{ entrances: { 2: 1 }, wanted: 1000 }];
      expect(await stepsWithin(cluster, MINUTE)).toBe(0);
    }
  });
});

describe("clients on all nodes", () => {
  test("get one leading node, although the busiest entrance changes every few seconds", async () => {
    const cluster = await started();
    for (const node of [2, 3, 2, 3, 2]) {
      cluster.clients = [{ entrances: { ...ALL_NODES, [node]: 1 }, wanted: LIGHT }];
      await cluster.pass(3);
    }
    expect(nodesThatLead(cluster)).toBe(1);
    expect(cluster.actions).toHaveLength(2);
  });

  test("get one leading node, although the nodes have seen the load begin at different places", async () => {
    const cluster = await started();
    cluster.clients = [{ entrances: ALL_NODES, wanted: LIGHT }];
    cluster.losesReport = (from, to) => from !== 1 + (to % 3);
    await cluster.pass(1);
    cluster.losesReport = () => false;
    await cluster.pass(MINUTE);
    expect(leadersOf(cluster)).toEqual([1, 1, 1]);
    expect(cluster.actions).toHaveLength(2);
  });

  test("get leaders apart while that is faster, and together when the load falls", async () => {
    const cluster = await started();
    cluster.clients = [{ entrances: ALL_NODES, wanted: HEAVY, spanning: 0.2 }];
    await cluster.pass(20);
    expect(nodesThatLead(cluster)).toBe(3);
    expect(await stepsWithin(cluster, 4 * MINUTE)).toBe(0);
    await cluster.pass(2 * MINUTE);
    expect(nodesThatLead(cluster)).toBe(3);
    cluster.clients = [{ entrances: ALL_NODES, wanted: LIGHT }];
    await cluster.pass(10);
    expect(nodesThatLead(cluster)).toBe(1);
  });

  test("get no trial if most of their requests use several shards", async () => {
    const cluster = await started();
    cluster.clients = [{ entrances: ALL_NODES, wanted: HEAVY, spanning: 0.8 }];
    await cluster.pass(10);
    expect(nodesThatLead(cluster)).toBe(1);
    expect(await stepsWithin(cluster, 12 * MINUTE)).toBe(0);
    expect(reasonsOf(cluster)).toContain("most requests would be slower");
  });

  test("of a large and busy cluster never get their leaders together", async () => {
    const cluster = await started({}, 6, 6);
    const entrances = Object.fromEntries([...cluster.nodes.keys()].map((node) => [node, 1 / 6]));
    cluster.clients = [{ entrances, wanted: HEAVY, spanning: 0.2 }];
    expect(await stepsWithin(cluster, 6 * MINUTE)).toBe(0);
  });
});

describe("clients that follow the map outside cluster mode", () => {
  const following = (readsMapEvery: number): ModelClients => ({
    entrances: "map",
    wanted: HEAVY,
    readsMapEvery,
  });
  const EARLIER: Record<string, readonly ModelClients[]> = {
    "a light load on one node": [{ entrances: { 2: 1 }, wanted: LIGHT }],
    "a heavy load on one node": [{ entrances: { 2: 1 }, wanted: HEAVY }],
    "clients that read the map and ignore it": [{ entrances: { 2: 1 }, wanted: HEAVY, readsMapEvery: 3 }],
    "a heavy load on all nodes": [{ ...LITTLE_GAIN, readsMapEvery: 3 }],
    "requests over several shards": [{ entrances: { 3: 1 }, wanted: HEAVY, spanning: 1 }],
  };

  describe.each([3, 7, Infinity])("and read it every %d s", (seconds) => {
    test.each(Object.keys(EARLIER))("have leaders apart within 20 s after %s", async (earlier) => {
      const cluster = await started();
      cluster.clients = EARLIER[earlier]!;
      await cluster.pass(40);
      expect(nodesThatLead(cluster)).toBe(1);
      cluster.clients = [following(seconds)];
      await cluster.pass(20);
      expect(nodesThatLead(cluster)).toBe(3);
      cluster.clients = [following(seconds)];
      expect(await stepsWithin(cluster, 12 * MINUTE)).toBe(0);
    });
  });

  test("and plain clients on all nodes each get their leaders, however often they take turns", async () => {
    const cluster = await started();
    for (let turn = 0; turn < 8; turn++) {
      for (const [clients, nodes] of [
        [{ ...LITTLE_GAIN, readsMapEvery: 3 }, 1],
        [following(3), 3],
      ] as const) {
        cluster.clients = [clients];
        await cluster.pass(12);
        expect(nodesThatLead(cluster)).toBe(nodes);
        expect(await stepsWithin(cluster, 25)).toBe(0);
      }
    }
  });

  test("get their leaders back if they never read it again", async () => {
    const cluster = await started();
    cluster.clients = EARLIER["a light load on one node"]!;
    await cluster.pass(10);
    cluster.clients = [following(Infinity)];
    await cluster.pass(10);
    expect(reasonsOf(cluster)).toContain("to see whether their clients follow");
    await cluster.pass(30);
    expect(leadersOf(cluster)).toEqual([2, 2, 2]);
    expect(await stepsWithin(cluster, 12 * MINUTE)).toBe(0);
  });

  test.each([
    ["is light", { wanted: LIGHT, readsMapEvery: 3 }],
    ["spans shards", { wanted: HEAVY, readsMapEvery: 3, spanning: 0.2 }],
    ["has ignored the only map that was read", { wanted: HEAVY, readsMapEvery: Infinity }],
  ])("are not suspected behind a load that %s", async (_, load) => {
    const cluster = await started();
    cluster.clients = [{ entrances: { 2: 1 }, ...load }];
    expect(await stepsWithin(cluster, 5 * MINUTE)).toBe(2);
  });
});

describe("shards that are used together", () => {
  test("get the same nodes and one leader, in different zones, and stay there", async () => {
    const cluster = await started({}, 6, 4, (node) => "abc"[(node - 1) % 3]!);
    expect(setsOf(cluster).size).toBeGreaterThan(1);
    cluster.clients = [{ entrances: { 5: 1 }, wanted: LIGHT, spanning: 0.8 }];
    await cluster.pass(4 * MINUTE);
    expect(setsOf(cluster).size).toBe(1);
    expect(new Set(cluster.data[0]!.voters.map((node) => cluster.nodes.get(node)!.zone)).size).toBe(3);
    expect(leadersOf(cluster)).toEqual([5, 5, 5, 5]);
    expect(await stepsWithin(cluster, 12 * MINUTE)).toBe(0);
  });

  test("keep their nodes if they are too large for three", async () => {
    const cluster = await started({}, 6, 6);
    for (const shard of cluster.data) shard.bytes = 15 * GiB;
    cluster.clients = [{ entrances: { 5: 1 }, wanted: LIGHT, spanning: 0.8 }];
    await cluster.pass(3 * MINUTE);
    expect(cluster.actions.map(({ kind }) => kind)).not.toContain("moveReplica");
  });
});

describe("a pin", () => {
  const zoneOf = (node: number): string => "abcde"[node - 1]!;

  test("outranks the clients, gives way while its zone is down, and ends", async () => {
    const cluster = await started({}, 3, 3, zoneOf);
    cluster.clients = [{ entrances: { 2: 1 }, wanted: LIGHT }];
    cluster.settings = { mode: "on", draining: [], leaderZone: "c" };
    await cluster.pass(3);
    expect(leadersOf(cluster)).toEqual([3, 3, 3]);
    expect(await stepsWithin(cluster, 2 * MINUTE)).toBe(0);
    cluster.nodes.get(3)!.isUp = false;
    await cluster.pass(10);
    expect(cluster.reasons).toContainEqual(expect.stringContaining("no node in zone c"));
    cluster.nodes.get(3)!.isUp = true;
    await cluster.pass(10);
    expect(leadersOf(cluster)).toEqual([3, 3, 3]);
    cluster.settings = { mode: "on", draining: [] };
    await cluster.pass(10);
    expect(leadersOf(cluster)).toEqual([2, 2, 2]);
  });

  test("gives each shard a copy in its zone, also while the balancer is off, and keeps it there", async () => {
    const cluster = await started({}, 5, 5, zoneOf);
    cluster.settings = { mode: "off", draining: [], leaderZone: "c" };
    await cluster.pass(2 * MINUTE);
    expect(leadersOf(cluster)).toEqual([3, 3, 3, 3, 3]);
    cluster.settings = { ...cluster.settings, mode: "on" };
    await cluster.pass(12 * MINUTE);
    expect(leadersOf(cluster)).toEqual([3, 3, 3, 3, 3]);
    expect(await stepsWithin(cluster, 11 * MINUTE)).toBe(0);
  });
});

test("shards that are no longer used together lead on several nodes once a trial has shown the gain", async () => {
  const cluster = await started({}, 6, 4);
  cluster.clients = [{ entrances: ALL_NODES, wanted: LIGHT, spanning: 1 }];
  await cluster.pass(2 * MINUTE);
  expect([nodesThatLead(cluster), setsOf(cluster).size]).toEqual([1, 1]);
  cluster.clients = [{ entrances: ALL_NODES, wanted: HEAVY }];
  await cluster.pass(2 * MINUTE);
  expect(nodesThatLead(cluster)).toBeGreaterThan(1);
});
