// The problems of continuous backup, of a standby, and of a planned switch. Their advice is a command that names the cause.
import { problemsOf } from "../../../../../src/cluster/control/index";
import { STANDBY_LIMITS } from "../../../../../src/server/standby/standby-limits";
import { BareCluster } from "../../../../sim/recovery/bare-cluster";
import { recover } from "../../../../sim/recovery/recovery-world";
import { StandbyMachine } from "../../../../sim/standby/standby-machine";
import { Store, simulated } from "./advice-case";
import type { AdviceCase, Scene } from "./advice-case";
import { leap } from "./node-cases";

type Remedy = () => unknown;

const HOUR_MS = 3_600_000;
const TUNING = {
  archive: { segmentBytes: 2000, minLogBytesPerBase: 1 << 30, joinedFiles: 3, auditEveryMs: 2000 },
};

function askLeader(
  cluster: BareCluster,
): <Name extends Parameters<BareCluster["ask"]>[1]>(
  name: Name,
  request: Parameters<typeof cluster.ask<Name>>[2],
) => ReturnType<typeof cluster.ask<Name>> {
  return (name, request) => cluster.ask(cluster.leaderOf(1)!.address, name, request) as never;
}

async function write(cluster: BareCluster, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second++) {
    await cluster.send(cluster.running[0]!, "INCR count");
    await cluster.sleep(1000);
  }
}

async function startArchive(cluster: BareCluster, keepMs = HOUR_MS): Promise<void> {
  await askLeader(cluster)("startArchive", {
    target: "/archive",
    endpoint: "",
    keyFile: "",
    keepMs,
    maxWaitingBytes: 1 << 30,
  });
  await write(cluster, 3);
}

/** Resolves with the attempt. */
async function stopWrites(cluster: BareCluster): Promise<number> {
  const ask = askLeader(cluster);
  const { cluster: id } = await ask("surveyNode", {});
  return (await ask("stopWrites", { cluster: id, willHandOver: true })).attempt;
}

function cancelSwitch(cluster: BareCluster, isForced: boolean): Promise<unknown> {
  return askLeader(cluster)("cancelSwitch", { attempt: 0, isForced });
}

function refuse({ refused }: Store, ...requests: ("put" | "get" | "delete")[]): Remedy {
  for (const request of requests) refused.add(request);
  return () => refused.clear();
}

function loseSegments({ objects }: Store): void {
  for (const name of objects.keys()) if (name.includes("segments")) objects.delete(name);
}

/** `told` is what `basalt archive status` must say before the remedy. */
function ofArchive(
  cause: string,
  problem: RegExp,
  told: RegExp,
  bring: (scene: Scene) => Remedy | Promise<Remedy>,
  nodes = 1,
): AdviceCase {
  return simulated({
    kind: `archive ${cause}`,
    problem,
    advice: "basalt archive status",
    options: { nodes, tuning: TUNING },
    async cause(scene) {
      await startArchive(scene.cluster);
      const remedy = await bring(scene);
      return async () => {
        const { problems } = await askLeader(scene.cluster)("archiveStatus", {});
        expect(problems.join(" ")).toMatch(told);
        await remedy();
      };
    },
  });
}

/** The standby has its own way to the store. `told` is what `basalt standby status` must say before the remedy. */
function ofStandby(
  kind: string,
  problem: RegExp,
  told: RegExp,
  bring: (scene: Scene, machine: StandbyMachine, way: Store) => Remedy | Promise<Remedy>,
): AdviceCase {
  return simulated({
    kind,
    problem,
    advice: "basalt standby status",
    options: { nodes: 1, tuning: TUNING },
    async cause(scene) {
      const { cluster, store } = scene;
      const way = new Store(store.objects);
      const nothing = (): void => undefined;
      const surroundings = {
        agenda: cluster.agenda,
        limits: STANDBY_LIMITS,
        filesFor: way.filesFor,
        assembled: nothing,
        note: nothing,
      };
      const machine = new StandbyMachine(surroundings, cluster.random.fork());
      await startArchive(cluster);
      machine.start();
      await cluster.until("the standby runs", () => machine.running !== undefined);
      scene.problems = () => {
        const picture = machine.running?.node.control?.balancing.picture();
        return picture === undefined
          ? [{ state: "unhealthy", text: "it starts", nextStep: "" }]
          : problemsOf(picture);
      };
      const remedy = await bring(scene, machine, way);
      return async () => {
        expect(JSON.stringify(machine.running!.standby!.status)).toMatch(told);
        await remedy();
      };
    },
  });
}

/** The archive mends these problems by itself. */
const WAIT: Remedy = () => undefined;

export const ARCHIVE_CASES = [
  ofArchive("behind", /backup is behind/, /access denied/, ({ store }) => refuse(store, "put")),
  ofArchive("store", /store of the continuous backup fails/, /access denied/, ({ store }) =>
    refuse(store, "put", "get"),
  ),
  ofArchive("deletion", /cannot delete old files/, /access denied/, async ({ cluster, store }) => {
    const allow = refuse(store, "delete");
    await startArchive(cluster, 2000);
    await write(cluster, 20);
    return allow;
  }),
  ofArchive("lost", /has lost files/, /lost|missing/, ({ store }) => {
    loseSegments(store);
    return WAIT;
  }),
  ofArchive(
    "history",
    /has begun a new history/,
    /was ahead of this cluster/,
    async ({ cluster }) => {
      // A recovery takes the shard back behind the archive.
      for (const other of [2, 3]) cluster.network.cut(1, other);
      await cluster.sleep(3000);
      for (let writes = 0; writes < 3; writes++)
        await cluster.send(cluster.member(2), "INCR count").then(() => cluster.sleep(1000));
      for (const other of [2, 3]) cluster.member(other).end("powerLoss");
      await recover(cluster, cluster.member(1));
      return WAIT;
    },
    3,
  ),
  ofArchive(
    "rival",
    /archive is ahead of this cluster/,
    /stop the archive of one of them/,
    async ({ cluster }) => {
      // The same seed gives the same cluster id, as a copy of the directory has.
      const copy = new BareCluster({ ...cluster.options, agenda: cluster.agenda });
      const original = cluster.member(1);
      await copy.found();
      original.end("kill");
      await startArchive(copy);
      await write(copy, 15);
      original.boot();
      return () => askLeader(copy)("stopArchive", {});
    },
  ),
  ofArchive("clock", /moments of a wrong time/, /clock/, async ({ cluster }) => {
    const correct = leap(cluster, HOUR_MS);
    await write(cluster, 70);
    correct();
    return WAIT;
  }),
  simulated({
    kind: "writesStopped",
    problem: /writes are stopped/,
    advice: "basalt standby cancel-switch",
    async cause({ cluster }) {
      await startArchive(cluster);
      await stopWrites(cluster);
      return () => cancelSwitch(cluster, false);
    },
  }),
  ofArchive("cold", /cold storage class/, /restore the files in the store/, ({ store }) => {
    for (const name of store.objects.keys()) store.cold.add(name);
    return () => store.cold.clear();
  }),
  ofStandby("standby switch", /has not ended/, /stopped its writes for a switch/, async ({ cluster }) => {
    await stopWrites(cluster);
    return () => cancelSwitch(cluster, false);
  }),
  ofStandby("standby left", /another standby has become/, /gets no more changes/, async ({ cluster }) => {
    await askLeader(cluster)("handOver", { attempt: await stopWrites(cluster), ticket: "other" });
    // This makes the same archive that of the primary again.
    return () => cancelSwitch(cluster, true);
  }),
  ofStandby("standbyBehind", /standby is \d+ seconds behind/, /"isBehind":true/, ({ cluster }) => {
    cluster.member(1).end("kill");
    return () => cluster.member(1).boot();
  }),
  ofStandby("standby store", /cannot read the store/, /access denied/, (_, __, way) => refuse(way, "get")),
  ofStandby("standby archive", /cannot use its archive/, /window/, ({ cluster, store }) => {
    cluster.member(1).end("kill");
    const files = new Map(store.objects);
    store.objects.clear();
    return () => {
      for (const [name, bytes] of files) store.objects.set(name, bytes);
      cluster.member(1).boot();
    };
  }),
  ofStandby(
    "standby disk",
    /no disk space for further changes/,
    /short of space/,
    async ({ cluster }, machine) => {
      const options = machine.running!.standby!["options"];
      Object.assign(options, { isDiskShort: () => true });
      await write(cluster, 2);
      return () => Object.assign(options, { isDiskShort: () => false });
    },
  ),
  ofStandby(
    "standby rebuild",
    /starts again from a base/,
    /starts again from a base/,
    async ({ cluster, store }, machine, way) => {
      const allow = refuse(way, "get");
      await write(cluster, 3);
      loseSegments(store);
      await write(cluster, 10);
      // Its build takes long, and needs only patience.
      const options = machine.running!.standby!["options"];
      const { rebuild } = options;
      const slowly: typeof rebuild = (...build) => cluster.sleep(3000).then(() => rebuild(...build));
      Object.assign(options, { rebuild: slowly });
      allow();
      return WAIT;
    },
  ),
];
