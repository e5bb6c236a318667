// A machine with a node that runs alone, and its Redis clients. Restored moments and standbys run on it, too.
import { restoreDirectory, clusterStart } from "../../../src/cluster/control/index";
import type { ArchiveLimits } from "../../../src/cluster/control/index";
import type { Destination, OpenArchive } from "../../../src/storage/archive-files/index";
import { SeededRandom } from "../../../src/base/primitives/index";
import type { Scheduler } from "../../../src/base/primitives/index";
import type { StandbyState } from "../../../src/database/kv/index";
import { assembleNode } from "../../../src/server/assembly/index";
import { allProtocols } from "../../../src/server/protocol-wiring/index";
import type { FullNode } from "../../../src/server/protocol-wiring/index";
import { OutputBlockPool, ReplyParser, encodeCommand } from "../../../src/formats/resp/index";
import type { Reply } from "../../../src/formats/resp/index";
import { serverConfigWith } from "../../support/server-config";
import { Agenda } from "../cluster/agenda";
import { NodeClock } from "../cluster/nodes/node-clock";
import { ProcessBasis } from "../cluster/nodes/process-basis";
import { SHORT_LOG } from "../cluster/nodes/replication-limits";
import { SILENT, SIMULATED_PROCESS } from "../node-limits";
import { MemoryDisk } from "../storage/memory-disk";

const FAST_DISK = { writeMs: 0.05, syncMs: 0.3, applyMs: 0.05, loadMs: 0.1, slowMs: 0, stuck: [] };
const RECOVERY_MS = 60_000;

/** The nodes of clusters count their processes from 1. */
const FIRST_PROCESS = 1_000_000;
const lastProcesses = new WeakMap<Agenda, number>();

/** Real numbers are random. A machine inherits transactions and receipts from other nodes 1, so it must not repeat their numbers. */
function nextProcessNumber(agenda: Agenda): number {
  const number = (lastProcesses.get(agenda) ?? FIRST_PROCESS) + 1;
  lastProcesses.set(agenda, number);
  return number;
}

export interface LoneSettings {
  readonly shards?: number;
  readonly keepEntries?: number;
  readonly archive?: { readonly limits: ArchiveLimits; openFor(life: Scheduler): OpenArchive };
  readonly standby?: StandbyState | undefined;
  readonly hotRowsBytes?: number;
}

export interface LoneClient {
  /** Resolves with undefined if the connection or the process ends first. */
  readonly send: (...words: string[]) => Promise<Reply | undefined>;
  readonly close: () => void;
}

export class LoneMachine {
  readonly nodeId: number = 1;
  readonly pace = { ...FAST_DISK };
  /** The chance that storage finds a row in memory. */
  inMemory = 1;
  readonly timersLateMs = 1;
  readonly clock: NodeClock;
  node: FullNode | undefined;
  send: LoneClient["send"] = () => Promise.resolve(undefined);
  private basis: ProcessBasis | undefined;
  protected readonly pool = new OutputBlockPool();
  private readonly clients = new Set<LoneClient>();

  constructor(
    private readonly agenda: Agenda,
    private readonly random: SeededRandom,
    public disk = new MemoryDisk(),
  ) {
    this.clock = new NodeClock(agenda, random);
  }

  open(): ProcessBasis {
    this.basis = new ProcessBasis(this, this.random, {
      agenda: this.agenda,
      limits: { inMemory: this.inMemory },
      replication: { snapshotFileBytes: 10_000 },
      turnMs: 0.1,
    });
    return this.basis;
  }

  async start(settings: LoneSettings = {}, basis = this.open()): Promise<FullNode> {
    const { shards, keepEntries, archive, standby, hotRowsBytes = 1 << 20 } = settings;
    const { storage, level, life: scheduler } = basis;
    const config = serverConfigWith(shards === undefined ? {} : { shards });
    const parts = { config, logger: SILENT, clock: this.clock, scheduler };
    const loadIntroduce = () => Promise.reject(new Error("a lone node joins no cluster"));
    const start = await clusterStart(config, { ...parts, storage, level, loadIntroduce });
    const compaction = keepEntries && { ...SHORT_LOG, keepEntries };
    const node = assembleNode(
      {
        ...parts,
        random: this.random.fork(),
        processNumber: nextProcessNumber(this.agenda),
        disk: { storage, level, start },
        network: undefined,
        standby,
        hotRowsBytes,
        maxInFlightBytes: 32 << 20,
        ...(archive && { openArchive: archive.openFor(scheduler) }),
        tuning: { ...(archive && { archive: archive.limits }), ...(compaction && { host: { compaction } }) },
      },
      allProtocols({ ...SIMULATED_PROCESS, pool: this.pool }),
    );
    await node.start();
    await node.listen({ plain: undefined, tls: undefined });
    this.node = node;
    this.send = this.connect().send;
    return node;
  }

  connect(): LoneClient {
    const { life } = this.basis!;
    const waiting: ((reply: Reply | undefined) => void)[] = [];
    const parser = new ReplyParser();
    const nothing = (): void => undefined;
    const handler = this.node!.redis.accept({
      remoteAddress: "127.0.0.1:40001",
      localAddress: "127.0.0.1:6379",
      fileDescriptor: 9,
      bufferedBytes: 0,
      write: (block) => {
        parser.push(Buffer.from(block.filled()));
        this.pool.release(block);
        for (let reply = parser.next(); reply !== undefined; reply = parser.next()) waiting.shift()?.(reply);
      },
      pause: nothing,
      resume: nothing,
      end: () => client.close(),
      destroy: () => client.close(),
    });
    const client: LoneClient = {
      send: (...words) =>
        new Promise((resolve) => {
          if (!this.clients.has(client)) return resolve(undefined);
          waiting.push(resolve);
          life.post(0, () => handler.chunk(encodeCommand(words)), "clients");
        }),
      close: () => {
        if (this.clients.delete(client)) life.post(0, () => handler.closed(), "clients");
        for (const resolve of waiting.splice(0)) resolve(undefined);
      },
    };
    this.clients.add(client);
    return client;
  }

  /** Runs `work` in the process, which must not end before it. */
  inProcess<T>(work: (node: FullNode) => Promise<T>): Promise<T> {
    return new Promise((resolve) =>
      this.basis!.life.post(
        0,
        () => this.agenda.begin(async () => resolve(await work(this.node!))),
        "clients",
      ),
    );
  }

  losePower(): void {
    this.end("powerLoss");
  }

  /** As after SIGTERM. Submitted work is finished and flushed. */
  stop(): void {
    this.node!.shards.stop();
    this.basis!.life.die();
    this.agenda.begin(() => this.basis!.storage.close());
    this.end("kill");
  }

  /** The storage may be closed already. */
  end(kind: "kill" | "powerLoss"): void {
    this.basis?.life.die();
    if (this.basis?.storage["phase"] !== "closed") this.basis?.storage.crash(this.random, { kind });
    [this.basis, this.node] = [undefined, undefined];
    this.disconnectAll();
  }

  disconnectAll(): void {
    for (const client of this.clients) client.close();
  }
}

/** Builds the directory of a moment, starts a node on it with a clock of this offset, and lets `read` use that. */
export async function inRestored<T>(
  destination: Destination,
  offsetMs: number,
  read: (machine: LoneMachine, agenda: Agenda, reportedShards: number) => Promise<T>,
): Promise<T> {
  const agenda = new Agenda();
  const machine = new LoneMachine(agenda, new SeededRandom(destination.moment.ms));
  machine.clock.offsetMs = offsetMs;
  const tick = (): void => agenda.after(50, tick);
  tick();
  return agenda.run("a restored node serves all its keys", RECOVERY_MS, async () => {
    const { storage } = machine.open();
    const shards = await restoreDirectory({
      ...destination,
      storage,
      isScratch: false,
      read: () => undefined,
    });
    machine.losePower();
    await machine.start();
    return read(machine, agenda, shards);
  });
}
