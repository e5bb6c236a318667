// One process of the differential test. It runs the same workload on the native storage and on its in-memory twin and
// compares them.
//
// Where the workload says so, the process kills itself with SIGKILL while log batches, applies and a flush are under
// way. The next process recovers in four steps:
//
// 1. It replays all steps before the kill on a new twin alone.
// 2. It reads from the native storage how many of the last batches survived.
// 3. It lets the twin keep the same number of batches.
// 4. It continues with both.
//
// The argument is a JSON object, see `Arguments`.
import { deepStrictEqual, equal, ok } from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { SeededRandom } from "../../../../../src/base/primitives/index";
import type { BasaltError } from "../../../../../src/base/primitives/index";
import { openNativeStorage } from "../../../../../src/storage/engine/native/native-storage";
import type { LogBatch } from "../../../../../src/storage/engine/log-batch";
import type { Storage, StorageListener } from "../../../../../src/storage/engine/types";
import { MemoryDisk } from "../../../../sim/storage/memory-disk";
import { MemoryStorage } from "../../../../sim/storage/memory-storage";
import {
  accepted,
  exportGroup,
  memorySide,
  nativeSide,
  sendSnapshot,
  verifySnapshot,
} from "../group-transfer";
import type { Side } from "../group-transfer";
import { PairReader } from "./differential-reads";
import { GROUPS, MARKER_GROUP, Purpose, Workload } from "./differential-workload";
import type { Action, KillAction } from "./differential-workload";

export interface Arguments {
  readonly directory: string;
  /** The file that records all kills so far. */
  readonly stateFile: string;
  readonly seed: number;
  readonly steps: number;
  /** On average, one step in `killEvery` is a kill. 0 means none. */
  readonly killEvery: number;
}

interface Kill {
  readonly step: number;
  /** How many of the batches under way survived. The process after the kill fills this in. */
  kept?: number;
}

const NODE_ID = 9;
const twinListener: StorageListener = {
  logSynced() {},
  applied() {},
  persisted() {},
  failed(error) {
    throw new Error("the twin failed", { cause: error });
  },
};

/** The native storage. Checks everything that it reports against the promises of the interface. */
class NativeSide {
  private readonly applied = new Map<number, number>();
  private readonly persisted = new Map<number, number>();
  private synced = 0;
  private lastTicket = 0;
  private waiting: (() => void) | undefined;

  private constructor(readonly storage: Storage) {
    for (const group of GROUPS) {
      const { index } = storage.readApplied(group);
      this.applied.set(group, index);
      this.persisted.set(group, index);
    }
    storage.listen({
      logSynced: (ticket) => {
        ok(ticket > this.synced, "tickets rise");
        this.synced = ticket;
        this.waiting?.();
      },
      applied: (group, index) => {
        ok(index > this.applied.get(group)!, "the applied index rises");
        ok(storage.readApplied(group).index >= index, "what is reported applied can be read");
        this.applied.set(group, index);
        this.waiting?.();
      },
      persisted: (group, index) => {
        ok(index > this.persisted.get(group)!, "the persisted index rises");
        ok(index <= storage.readApplied(group).index, "what is persisted is applied");
        this.persisted.set(group, index);
        this.waiting?.();
      },
      failed: (error) => {
        throw error;
      },
    });
  }

  static open(directory: string): NativeSide {
    // Small memtables and caches make the storage flush by itself, and make some reads miss the memory.
    const sizes = { cacheBytes: 256 * 1024, writeBufferBytes: 256 * 1024, snapshotFileBytes: 4096 };
    return new NativeSide(openNativeStorage({ directory, nodeId: NODE_ID, ...sizes }));
  }

  /** Returns the ticket that will be reported, or 0 if the batch is synced already. */
  submit(batch: LogBatch, inPlace: boolean): number {
    this.lastTicket++;
    if (inPlace) return this.storage.submitLogInPlace(batch) ? 0 : this.lastTicket;
    equal(this.storage.submitLog(batch), this.lastTicket);
    return this.lastTicket;
  }

  /** The group was restored from a snapshot. Its entries up to `index` will not be reported. */
  reloaded(group: number, index: number): void {
    this.applied.set(group, index);
    this.persisted.set(group, index);
  }

  async untilSynced(ticket: number): Promise<void> {
    await this.until(() => this.synced >= ticket);
  }

  async untilApplied(group: number, index: number): Promise<void> {
    await this.until(() => this.applied.get(group)! >= index);
  }

  async untilPersisted(group: number, index: number): Promise<void> {
    await this.until(() => this.persisted.get(group)! >= index);
  }

  private async until(holds: () => boolean): Promise<void> {
    while (!holds())
      await new Promise<void>((wake) => {
        this.waiting = wake;
      });
  }
}

class Run {
  private readonly workload: Workload;
  private readonly disk = new MemoryDisk();
  private twin: MemoryStorage;
  private native: NativeSide | undefined;
  private reader: PairReader | undefined;
  private readonly kills: Kill[];
  private readonly counts: Record<string, number> = { reads: 0, notInMemory: 0, inPlace: 0, queued: 0 };

  constructor(private readonly settings: Arguments) {
    this.workload = new Workload(settings.seed, settings.killEvery);
    this.twin = this.openTwin();
    const { stateFile } = settings;
    this.kills = existsSync(stateFile) ? (JSON.parse(readFileSync(stateFile, "utf8")) as Kill[]) : [];
  }

  async run(): Promise<void> {
    const first = (this.kills.at(-1)?.step ?? -1) + 1;
    if (first === 0) this.openNative();
    for (let step = 0; step < this.settings.steps; step++) {
      const action = this.workload.action(step);
      try {
        if (step < first) await this.replay(step, action);
        else await this.play(step, action);
      } catch (error) {
        throw new Error(`step ${step} (${action.kind}) of seed ${this.settings.seed}`, { cause: error });
      }
    }
    await this.restart(this.workload.random(this.settings.steps, Purpose.reads));
    await this.sides().native.storage.close();
    process.stdout.write(`${JSON.stringify(this.counts)}\n`);
  }

  private openTwin(): MemoryStorage {
    const twin = new MemoryStorage(this.disk, {
      nodeId: NODE_ID,
      driver: { random: new SeededRandom(this.settings.seed) },
    });
    twin.listen(twinListener);
    return twin;
  }

  private openNative(): NativeSide {
    this.native = NativeSide.open(this.settings.directory);
    this.reader = new PairReader(this.native.storage, this.twin);
    return this.native;
  }

  private sides(): { native: NativeSide; reader: PairReader } {
    if (!this.native || !this.reader) throw new Error("the native storage is open");
    return { native: this.native, reader: this.reader };
  }

  /** Repeats a step from before the last kill on the twin alone. */
  private async replay(step: number, action: Action): Promise<void> {
    if (action.kind === "kill") await this.recover(step, action);
    else if (action.kind === "restart") await this.restartTwin();
    else if (action.kind === "reload") await this.reload(action.group);
    else this.playOnTwin(action);
  }

  private playOnTwin(action: Action): void {
    const { twin } = this;
    if (action.kind === "log") for (const batch of action.batches) twin.submitLog(batch);
    else if (action.kind === "apply") twin.submitApply(action.group, action.lastIndex);
    else if (action.kind === "metadata") twin.writeMetadata(action.name, action.value);
    else if (action.kind === "flush") twin.flush();
    twin.runAll();
    if (action.kind === "flush") this.workload.flushed((group) => twin.readApplied(group).index);
  }

  /**
   * Exports the group, removes it and restores it from the export. On the native storage, too, if it is open. Entries
   * behind the applied one are lost.
   */
  private async reload(group: number, native?: NativeSide): Promise<void> {
    const { index } = this.twin.readApplied(group);
    if (index === 0) return;
    const term = this.workload.term(group);
    await reloadGroup(memorySide(this.twin), group, term);
    if (native) await reloadGroup(nativeSide(native.storage), group, term);
    native?.reloaded(group, index);
    this.workload.reloaded(group, index);
  }

  private async play(step: number, action: Action): Promise<void> {
    this.counts[action.kind] = (this.counts[action.kind] ?? 0) + 1;
    const { native, reader } = this.sides();
    const random = this.workload.random(step, Purpose.reads);
    if (action.kind === "kill") return this.kill(step, action);
    if (action.kind === "restart") return this.restart(random);
    if (action.kind === "reload") {
      await this.reload(action.group, native);
      return reader.readAll(random);
    }
    let ticket = 0;
    if (action.kind === "log") {
      for (const batch of action.batches) {
        const inPlace = random.below(2) === 0;
        const awaited = native.submit(batch, inPlace);
        if (inPlace) this.counts[awaited === 0 ? "inPlace" : "queued"]!++;
        ticket = Math.max(ticket, awaited);
      }
    } else if (action.kind === "apply") native.storage.submitApply(action.group, action.lastIndex);
    else if (action.kind === "metadata") native.storage.writeMetadata(action.name, action.value);
    else if (action.kind === "flush") native.storage.flush();
    this.playOnTwin(action);
    await native.untilSynced(ticket);
    for (const group of GROUPS) {
      const applied = this.twin.readApplied(group).index;
      await native.untilApplied(group, applied);
      if (action.kind === "flush") await native.untilPersisted(group, applied);
    }
    const count = action.kind === "reads" ? 12 : 2;
    for (let read = 0; read < count; read++) await reader.readRandomly(random);
  }

  /** Closes both storages cleanly and opens them again. */
  private async restart(random: SeededRandom): Promise<void> {
    const { native, reader } = this.sides();
    await reader.readAll(random);
    reader.releaseSnapshots();
    this.count(reader);
    await native.storage.close();
    await this.restartTwin();
    const opened = this.openNative();
    await this.sides().reader.readAll(random);
    for (const group of GROUPS) opened.storage.submitApply(group, this.workload.committed(group));
  }

  private async restartTwin(): Promise<void> {
    await this.twin.close();
    this.twin = this.openTwin();
    this.workload.flushed((group) => this.twin.readApplied(group).index);
    this.applyCommitted();
  }

  private applyCommitted(): void {
    for (const group of GROUPS) this.twin.submitApply(group, this.workload.committed(group));
    this.twin.runAll();
  }

  private count(reader: PairReader): void {
    this.counts["reads"]! += reader.reads;
    this.counts["notInMemory"]! += reader.notInMemory;
  }

  private async kill(step: number, action: KillAction): Promise<void> {
    const { native, reader } = this.sides();
    this.count(reader);
    this.kills.push({ step });
    writeFileSync(this.settings.stateFile, JSON.stringify(this.kills));
    process.stdout.write(`${JSON.stringify(this.counts)}\n`);
    for (const { group, lastIndex } of action.applies) native.storage.submitApply(group, lastIndex);
    native.storage.flush();
    for (const batch of action.batches) {
      native.submit(batch, Math.random() < 0.5);
      if (Math.random() < 0.3) await new Promise((resume) => setImmediate(resume));
    }
    for (let turns = Math.floor(Math.random() * 300); turns > 0; turns--) {
      await new Promise((resume) => setImmediate(resume));
    }
    process.kill(process.pid, "SIGKILL");
    await new Promise(() => {});
  }

  /**
   * Recovers after a kill: brings the twin to the state that the native storage has, then applies everything committed
   * to both.
   */
  private async recover(step: number, action: KillAction): Promise<void> {
    const kill = this.kills.find((each) => each.step === step);
    if (!kill) throw new Error(`step ${step} killed nothing`);
    const isLast = kill === this.kills.at(-1);
    for (const batch of action.batches) this.twin.submitLog(batch);
    this.twin.stepLog();
    const native = isLast ? NativeSide.open(this.settings.directory) : undefined;
    if (native) {
      const marker = native.storage.readLogState(MARKER_GROUP).hardState.vote;
      kill.kept = marker - this.workload.serial;
      ok(
        kill.kept >= 0 && kill.kept <= action.batches.length,
        `batch ${marker} is the last one, of those under way or before`,
      );
      writeFileSync(this.settings.stateFile, JSON.stringify(this.kills));
    }
    this.twin.crash(new SeededRandom(step), { unsynced: kill.kept! });
    this.twin = this.openTwin();
    this.workload.survived(step, kill.kept!);
    if (native) await this.compareRecovered(native, step);
    this.applyCommitted();
    if (native) {
      await this.reader!.readAll(this.workload.random(step, Purpose.reads));
    }
  }

  private async compareRecovered(native: NativeSide, step: number): Promise<void> {
    this.native = native;
    this.reader = new PairReader(native.storage, this.twin);
    for (const group of GROUPS) {
      const { index } = native.storage.readApplied(group);
      ok(index >= this.twin.readApplied(group).index, "what was reported persisted is there");
      ok(index <= this.workload.committed(group), "nothing is applied that was not submitted");
      this.twin.submitApply(group, index);
    }
    this.twin.runAll();
    // The rows and the applied index must have reached the disk together, whenever the kill came.
    await this.reader.readAll(this.workload.random(step, Purpose.reads));
    for (const group of GROUPS) native.storage.submitApply(group, this.workload.committed(group));
    this.applyCommitted();
    for (const group of GROUPS) await native.untilApplied(group, this.twin.readApplied(group).index);
    deepStrictEqual(native.storage.groups(), this.twin.groups());
  }
}

async function reloadGroup(side: Side, group: number, term: number): Promise<void> {
  const { storage, ask } = side;
  const description = await exportGroup(side, group);
  await ask<void>((done) => storage.removeGroup(group, done));
  deepStrictEqual(storage.readApplied(group), { index: 0, term: 0, hlcMs: 0, hlcCounter: 0 });
  ok(!storage.groups().includes(group), "a removed group is gone");
  await sendSnapshot(side, side, description, 100_000);
  equal(await verifySnapshot(side, description.id), undefined);
  const hardState = { term, vote: 0, commit: description.applied.index };
  const state = { configuration: Buffer.from("reloaded"), hardState };
  accepted(
    await ask<BasaltError | undefined>((done) => storage.groupSnapshots.restore(description.id, state, done)),
  );
  storage.groupSnapshots.release(description.id);
  deepStrictEqual(storage.readApplied(group), description.applied);
}

async function main(): Promise<void> {
  const settings = JSON.parse(process.argv[2] ?? "{}") as Arguments;
  await new Run(settings).run();
}

main().catch((error: unknown) => {
  console.error(error);
  process.exit(1);
});
