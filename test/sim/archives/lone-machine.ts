// A machine with a node that runs alone, and one Redis client. The sharded simulator restores moments into it, too.
import { restoreDirectory, clusterStart } from "../../../src/cluster/index";
import type { ArchiveLimits } from "../../../src/cluster/index";
import type { Destination, OpenArchive } from "../../../src/archive/index";
import { SeededRandom, assert } from "../../../src/base/index";
import type { Scheduler } from "../../../src/base/index";
import { assembleNode } from "../../../src/node/index";
import { createLogger } from "../../../src/observability/index";
import { allProtocols } from "../../../src/protocols/index";
import type { FullNode } from "../../../src/protocols/index";
import { OutputBlockPool, ReplyParser, encodeCommand } from "../../../src/resp/index";
import type { Reply } from "../../../src/resp/index";
import { serverConfigWith } from "../../support/server-config";
import { Agenda } from "../cluster/agenda";
import { NodeClock } from "../cluster/nodes/node-clock";
import { ProcessBasis } from "../cluster/nodes/process-basis";
import { SIMULATED_PROCESS } from "../node-limits";
import { MemoryDisk } from "../storage/memory-disk";

const SILENT = createLogger("silent");
const FAST_DISK = { writeMs: 0.05, syncMs: 0.3, applyMs: 0.05, loadMs: 0.1, slowMs: 0 };
const RECOVERY_MS = 60_000;

export interface LoneSettings {
  readonly shards?: number;
  readonly keepEntries?: number;
  readonly archive?: { readonly limits: ArchiveLimits; openFor(life: Scheduler): OpenArchive };
}

export class LoneMachine {
  readonly nodeId = 1;
  readonly pace = FAST_DISK;
  readonly timersLateMs = 1;
  readonly clock: NodeClock;
  node: FullNode | undefined;
  /** Resolves with undefined if the process ends first. */
  send: (...words: string[]) => Promise<Reply | undefined> = () => Promise.resolve(undefined);
  private basis: ProcessBasis | undefined;
  private waiting: ((reply: Reply | undefined) => void)[] = [];
  private processes = 0;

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
      limits: { inMemory: 1 },
      replication: { snapshotFileBytes: 10_000 },
      turnMs: 0.1,
    });
    return this.basis;
  }

  async start({ shards, keepEntries, archive }: LoneSettings = {}): Promise<FullNode> {
    const { storage, level, life: scheduler } = this.open();
    const config = serverConfigWith(shards === undefined ? {} : { shards });
    const parts = { config, logger: SILENT, clock: this.clock, scheduler };
    const loadAskToJoin = () => Promise.reject(new Error("a lone node joins no cluster"));
    const start = await clusterStart(config, { ...parts, storage, level, loadAskToJoin });
    const pool = new OutputBlockPool();
    const compaction = keepEntries && {
      keepEntries,
      minEntries: 1,
      keepBytes: 0,
      keepBytesForActive: 0,
      enoughBytes: 1,
    };
    const node = assembleNode(
      {
        ...parts,
        random: this.random.fork(),
        processNumber: ++this.processes,
        disk: { storage, level, start },
        network: undefined,
        hotRowsBytes: 1 << 20,
        maxInFlightBytes: 32 << 20,
        ...(archive && { openArchive: archive.openFor(scheduler) }),
        tuning: { ...(archive && { archive: archive.limits }), ...(compaction && { host: { compaction } }) },
      },
      allProtocols({ ...SIMULATED_PROCESS, pool }),
    );
    await node.start();
    await node.listen({ plain: undefined, tls: undefined });
    const parser = new ReplyParser();
    const nothing = (): void => undefined;
    const handler = node.redis.accept({
      remoteAddress: "127.0.0.1:40001",
      localAddress: "127.0.0.1:6379",
      fileDescriptor: 9,
      bufferedBytes: 0,
      write: (block) => {
        parser.push(Buffer.from(block.filled()));
        pool.release(block);
        for (let reply = parser.next(); reply !== undefined; reply = parser.next())
          this.waiting.shift()!(reply);
      },
      pause: nothing,
      resume: nothing,
      end: nothing,
      destroy: nothing,
    });
    this.send = (...words) =>
      new Promise((resolve) => {
        this.waiting.push(resolve);
        scheduler.post(0, () => handler.chunk(encodeCommand(words)), "clients");
      });
    this.node = node;
    return node;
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
    this.basis?.life.die();
    this.basis?.storage.crash(this.random, { kind: "powerLoss" });
    [this.basis, this.node] = [undefined, undefined];
    this.send = () => Promise.resolve(undefined);
    for (const resolve of this.waiting.splice(0)) resolve(undefined);
  }
}

/** Builds the directory of a moment, starts a node on it with a clock of this offset, and lets `read` use that. */
export async function inRestored<T>(
  destination: Destination,
  offsetMs: number,
  read: (machine: LoneMachine, agenda: Agenda) => Promise<T>,
): Promise<T> {
  const agenda = new Agenda();
  const machine = new LoneMachine(agenda, new SeededRandom(destination.moment.ms));
  machine.clock.offsetMs = offsetMs;
  const results: T[] = [];
  agenda.begin(async () => {
    const { storage } = machine.open();
    await restoreDirectory({ ...destination, storage, isScratch: false, read: () => undefined });
    machine.losePower();
    await machine.start();
    results.push(await read(machine, agenda));
  });
  const tick = (): void => agenda.after(50, tick);
  tick();
  await agenda.repeat(
    () => assert(agenda.advance() && agenda.nowMs < RECOVERY_MS, "a restored node serves all its keys"),
    () => results.length > 0,
  );
  return results[0]!;
}
