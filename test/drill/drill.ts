// The course of a drill: found a cluster, strike it until the time is over, and check every promise.
//
// Each strike has contended keys of its own. So its history is short, and is judged before the next strike begins.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { AdminClient, RaftGroupClient, reasonOf } from "../../src/tools/admin-client/index";
import { SeededRandom } from "../../src/base/primitives/index";
import { eventually, pause } from "../support/cluster/deadlines";
import { knownOutcomes, lostWrites, readLast } from "../support/cluster/fault-run";
import { CONTENDED_KEYS } from "../support/cluster/load/contended-keys";
import { ContendedLoad } from "../support/cluster/load/contended-load";
import { impossibleHistories } from "../support/cluster/load/load-check";
import { FAILED_EXIT, ProcessCluster } from "../support/cluster/process-cluster";
import type { Alarm } from "../hammer/alarm";
import { KeyMover } from "../hammer/server/key-mover";
import { RouterClient } from "../integration/protocols/http/router/router-client";
import { SteadyClients } from "./clients/steady-clients";
import { Witnesses } from "./clients/witnesses";
import type { Stage } from "./faults/fault";
import { SHARDS, schedule } from "./faults/schedule";
import type { Strike } from "./faults/schedule";
import { MACHINES, Machines, SHIFTED_SERVER } from "./machines/machines";
import type { DrillRecord, StrikeRecord } from "./report/record";
import { sayOutcome, sayStrike } from "./report/terminal";
import type { Settings } from "./settings";

const FLAGS = [
  ...["kv", "dynamodb", "router", "manager"].flatMap((name) => [`--${name}-port`, "0"]),
  "--memory=512MiB",
  "--version-retention=24h",
  // Small memtables make tables and compactions common.
  "--write-buffer-bytes=4MiB",
  "--scrub-rate=1GiB",
];
/** Clients that saturated the machine would hide the faults in their own latency. */
const PACE_MS = 30;
const CALM_MS = 1500;
const HEALTHY_MS = 120_000;
const NOTABLE_SECONDS = 10;
const MOVE_MS = 120_000;
const ASK_MS = 2000;
const POLL_MS = 200;

export class BrokenPromises extends Error {
  constructor(readonly findings: readonly string[]) {
    super(findings.join("\n"));
  }
}

export class Drill {
  private cluster!: ProcessCluster;
  private machines!: Machines;
  private clients!: SteadyClients;
  private readonly admin: AdminClient;
  /** The load of the current strike, until its history is judged. */
  private load: ContendedLoad | undefined;
  private readonly earlierLoads: Pick<ContendedLoad, "ownKeys" | "prefix">[] = [];
  /** The node whose disk is failing. */
  private excused: number | undefined;

  constructor(
    private readonly settings: Settings,
    private readonly record: DrillRecord,
    private readonly alarm: Alarm,
    secret: string,
  ) {
    this.admin = new AdminClient({ secret, tls: undefined });
  }

  /** Rejects at the first broken promise. It leaves the cluster running, because the process ends afterwards. */
  async run(): Promise<void> {
    const { settings, record } = this;
    const random = new SeededRandom(settings.seed).fork();
    this.machines = await Machines.create(settings.workspace, settings.obstacles);
    this.cluster = await ProcessCluster.found({
      shards: SHARDS,
      places: this.machines,
      entry: SHIFTED_SERVER,
      flags: [...FLAGS, "--fsync", settings.fsync],
      surprised: (surprise, node, code) => {
        if (node !== this.excused || code !== FAILED_EXIT) void this.raiseWithLastWords(surprise, node);
      },
    });
    await this.healthy();
    record.begin();
    this.clients = await SteadyClients.start(this.cluster, random.fork(), record.observer);
    for (const strike of schedule(settings.seed, settings.kinds)) {
      await this.undergo(strike, random.fork());
      if (record.seconds >= settings.minutes * 60) break;
    }
    await this.checkEverything();
  }

  /** For a drill that ends early: what the replies so far prove. */
  findingsSoFar(): string[] {
    const clients = this.clients as SteadyClients | undefined;
    return [...(clients?.broken ?? []), ...impossibleHistories(this.load?.operations ?? [])];
  }

  /** Writes the nodes' logs, and the history of the last strike. */
  keepEvidence(): void {
    const cluster = this.cluster as ProcessCluster | undefined;
    for (const node of MACHINES) {
      if (cluster?.has(node)) writeFileSync(join(this.settings.out, `node-${node}.log`), cluster.logOf(node));
    }
    this.keepHistory();
  }

  private async raiseWithLastWords(surprise: string, node: number): Promise<void> {
    // The end of the output may arrive after the exit code.
    await pause(POLL_MS);
    const log = (this.cluster as ProcessCluster | undefined)?.logOf(node) ?? "";
    this.alarm.raise(`${surprise}. ${log.trimEnd().split("\n").at(-1)}`);
  }

  private async undergo(strike: Strike, random: SeededRandom): Promise<void> {
    const { cluster, record } = this;
    const load = new ContendedLoad(cluster, random, `strike${record.strikes.length + 1}:`, PACE_MS);
    load.outcomes.observer = record.observer;
    this.load = load;
    await pause(CALM_MS);
    await this.placeLeaders(strike);

    const entry: StrikeRecord = { strike, began: record.seconds, notes: [] };
    record.strikes.push(entry);
    sayStrike(entry);
    const { node, peer, third } = strike.cast;
    const unharmed = { node: [peer, third], none: [node, peer, third], all: [] }[strike.fault.victims];
    const witnesses = new Witnesses(cluster);
    await witnesses.watch(unharmed, strike.fault.inflict(this.stageOf(entry, load)));
    entry.ended = record.seconds;
    if (unharmed.length > 0) {
      entry.longestWaitMs = witnesses.longestMs;
      entry.notes.push(...new Set(witnesses.errors));
      record.checked("strikes during which the other nodes went on serving", 1);
    }

    await new Witnesses(cluster).serve(cluster.running);
    await this.clients.goOn();
    const problem = await this.healthy();
    entry.healthy = record.seconds;
    if (problem !== undefined && entry.healthy - entry.ended > NOTABLE_SECONDS)
      entry.notes.push(`Until then, health said: ${problem}`);
    record.checked("strikes after which all nodes served and were healthy, without any command", 1);
    await this.judge(load);
    sayOutcome(entry);
  }

  private stageOf({ strike, notes }: StrikeRecord, load: ContendedLoad): Stage {
    const { cluster, machines } = this;
    const { cast, durationMs } = strike;
    const random = new SeededRandom(strike.seed);
    const moves = random.fork();
    return {
      ...cast,
      cluster,
      machines,
      load,
      random,
      note: (text) => notes.push(text),
      moveKeys: () => this.moveKeys(moves),
      endure: async () => {
        // Requests that began before the fault prove nothing.
        await pause(durationMs / 2);
        const served = new Witnesses(cluster).serve([cast.peer, cast.third]);
        await Promise.all([pause(durationMs / 2), served, this.clients.goOn()]);
      },
      mayExit: async (work) => {
        this.excused = cast.node;
        await work();
        await cluster.excuseFailure(cast.node);
        this.excused = undefined;
      },
    };
  }

  /** The balancer would gather all leaders on one node. It stays on, so a handover may be refused. */
  private async placeLeaders({ leaders, cast }: Strike): Promise<void> {
    const address = this.cluster.addressOf(cast.peer);
    for (const [at, leader] of leaders.entries()) {
      const group = new RaftGroupClient(this.admin, address, at + 1);
      await group.change("transferLeadership", { targetId: String(leader) }).catch(reasonOf);
    }
  }

  private async moveKeys(random: SeededRandom): Promise<void> {
    const mover = new KeyMover(SHARDS, random, this.alarm, this.admin);
    await mover.moveOnce(this.cluster, MOVE_MS);
  }

  /** Waits until every node calls the cluster healthy, and has all writes. */
  /** Resolves with the last problem that a node has reported. */
  private async healthy(): Promise<string | undefined> {
    const { cluster } = this;
    let problem: string | undefined;
    for (const node of cluster.running) {
      await eventually(HEALTHY_MS, `node ${node} does not call the cluster healthy`, async () => {
        const port = cluster.processOf(node).ports["manager"]!;
        const manager = new RouterClient(port, { host: "localhost" }, cluster.endpoint(node)!.host);
        const health = await manager
          .call("/api/v1/health", undefined, AbortSignal.timeout(ASK_MS))
          .catch(() => undefined);
        // The body has a status of its own, which the client hides.
        const summary = String(health?.["summary"] ?? "no answer");
        if (summary.startsWith("All is well")) return true;
        problem = summary;
        return pause(POLL_MS).then(() => undefined);
      }).catch((error: Error) => Promise.reject(new Error(`${error.message}: ${problem}`)));
      await cluster.caughtUp(node);
    }
    return problem;
  }

  private async judge(load: ContendedLoad): Promise<void> {
    const { cluster, record } = this;
    await load.stop();
    const client = await cluster.connect(await cluster.leader());
    await readLast(client, load);
    const findings = await lostWrites(client, load);
    await client.close();
    for (const key of CONTENDED_KEYS) {
      findings.push(...impossibleHistories(load.operations, [key]));
      // The other clients must get their replies meanwhile, or the search would count as their latency.
      await pause(0);
    }
    expectNone([...findings, ...this.clients.broken]);
    record.checked("Redis commands on contended keys, in a linearizable order", knownOutcomes(load));
    if (this.settings.keepsHistories) this.keepHistory();
    this.earlierLoads.push({ ownKeys: load.ownKeys, prefix: load.prefix });
    this.load = undefined;
  }

  private keepHistory(): void {
    if (this.load === undefined) return;
    const file = join(this.settings.out, `history-${this.earlierLoads.length + 1}.json`);
    writeFileSync(file, JSON.stringify(this.load.operations));
  }

  /** A later strike may have destroyed what an earlier check has found in order. */
  private async checkEverything(): Promise<void> {
    const { cluster, record, clients } = this;
    expectNone(await clients.finish());
    const { transfers, expiry, grpc, router, dynamodb } = clients.successes;
    record.checked("transfers by MULTI, Lua and WATCH, each whole and exactly once", transfers);
    record.checked("gRPC transactions, with repeatable snapshots", grpc);
    record.checked("HTTP transactions, each whole and exactly once", router);
    record.checked("DynamoDB transactions, each whole and exactly once", dynamodb);
    record.checked("keys that expire neither early nor late", expiry);

    const client = await cluster.connect(await cluster.leader());
    for (const load of this.earlierLoads) expectNone(await lostWrites(client, load));
    await this.healthy();
    await cluster.raft("check").catch((error: Error) => {
      throw new Error(`The copies of the shards were not found equal.\n${error.message}`);
    });
    record.checked("shards whose three copies are equal at the end", SHARDS);
  }
}

function expectNone(findings: readonly string[]): void {
  if (findings.length > 0) throw new BrokenPromises(findings);
}
