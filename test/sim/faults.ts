// The faults of the one-node simulator. The process or the machine stops between two steps or within a turn, a clock
// jumps, the disk fails, a client disconnects, or the node loses leadership.
//
// The node is the only voter, so no other node can win an election. To depose it, the simulator sends a message from an
// invented leader of a later term. This message may replace entries that are not committed, either by an empty entry or
// by a write of a client of that leader.
import { BasaltError, assert } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import { Batch } from "../../src/database/kv/batches/batch";
import { Databases } from "../../src/database/kv/databases";
import { HybridClock } from "../../src/database/kv/hybrid-clock";
import { Message, MessageType } from "../../src/raft/core/index";
import { MetaField, metaKey, notInMemory } from "../../src/storage/engine/index";
import type { Clients } from "./workload/clients";
import { GROUP } from "./sim-node";
import type { SimNode, SimProcess } from "./sim-node";
import { Strikes } from "./strikes";
import type { Swarm } from "./swarm";
import type { Trace } from "./trace";
import { ALL_KEYS, DATABASES } from "./workload/workload";

const FAILING = ["logWrite", "logSync", "dataWrite", "dataFlush"] as const;

export class Faults {
  readonly strikes: Strikes;

  constructor(
    swarm: Swarm,
    private readonly trace: Trace,
    private readonly node: SimNode,
    private readonly clients: Clients,
  ) {
    this.strikes = new Strikes(swarm);
  }

  private get random(): SeededRandom {
    return this.strikes.random;
  }

  /** Strikes with one of the faults that are possible now. */
  strike(process: SimProcess): void {
    this.strikes.strike([
      ["kill", 2, () => this.crash("kill")],
      ["power loss", 4, () => this.crash("powerLoss")],
      ["kill within a turn", 2, () => this.crashWithinTurn(process)],
      ["stop", 2, () => this.stop()],
      ["clock jump", 8, () => this.jumpClock()],
      ["failing disk", 2, () => this.failDisk()],
      ["failing compaction", 3, () => this.failCompaction(process)],
      ["disconnect", 5, () => this.clients.disconnect(process)],
      ["depose", this.deposeWeight(process), () => this.depose(process)],
    ]);
  }

  crash(kind: "kill" | "powerLoss"): void {
    const { process } = this.node;
    assert(process !== undefined, "only a running process crashes");
    this.trace.note(kind);
    this.node.crash(kind);
    this.clients.serverDied(process);
  }

  private crashWithinTurn(process: SimProcess): void {
    process.scheduler.endTurn(this.random.below(3));
    this.crash("kill");
  }

  /** A clean stop, as after SIGTERM. */
  private stop(): void {
    const { process, disk } = this.node;
    if (disk.failing.size > 0 || process === undefined) return;
    this.trace.note("stop");
    this.node.stop();
    this.clients.serverDied(process);
  }

  jumpClock(): void {
    const { clock } = this.node;
    // Either a small jump, around the times at which keys expire, or a large one.
    if (this.random.chance(0.5)) clock.offsetMs += this.random.between(-80, 80);
    else clock.offsetMs = this.random.between(-2000, 2000);
    this.trace.note(`clock off by ${clock.offsetMs} ms`);
  }

  private failDisk(): void {
    const operation = this.random.pick(FAILING);
    this.trace.note(`disk fails: ${operation}`);
    this.node.disk.failing.add(operation);
  }

  /** It needs no write of the node, so it may come between any two turns. */
  private failCompaction({ storage }: SimProcess): void {
    this.trace.note("a compaction fails");
    storage["fail"](new BasaltError("STORAGE_FAILED", "A compaction has failed."));
    storage.deliver();
  }

  /**
   * Deposing is most useful while a client watches keys, because the other leader may change them. That leader can
   * write only when everything in the log is applied.
   */
  private deposeWeight({ group, storage }: SimProcess): number {
    const { leading, lastIndex } = group.status;
    if (!leading) return 0;
    return this.isWatched && storage.readApplied(GROUP).index === lastIndex ? 40 : 9;
  }

  private get isWatched(): boolean {
    return this.clients.all.some(({ transactions }) => transactions?.isWatching === true);
  }

  /** The node hears a leader of a later term, which may replace entries that are not committed. */
  private depose(process: SimProcess): void {
    const { log } = process.group;
    const core = process.group["node"];
    const { isWatched } = this;
    const overwrites = this.random.chance(isWatched ? 0.9 : 0.6);
    const message = new Message(overwrites ? MessageType.app : MessageType.heartbeat, this.node.nodeId);
    message.from = this.node.nodeId + 1;
    // Every message comes from a new leader. Take the term from the core, because the reported status may lag behind.
    message.term = core.term + 1;
    if (overwrites) {
      const from = core.committed;
      const index = this.random.chance(isWatched ? 0.9 : 0.5)
        ? from
        : this.random.between(from, Math.max(from, log.lastIndex()));
      const logTerm = log.term(index);
      if (typeof logTerm !== "number") return;
      message.index = index;
      message.logTerm = logTerm;
      const data = index === core.committed ? this.foreignWrite(process, index, message.term) : null;
      message.entries = [{ term: message.term, index: index + 1, type: 0, data }];
    }
    this.trace.note(overwrites ? `deposed, the log continues from ${message.index}` : "deposed");
    process.group["work"].step(message);
  }

  /** A write by a client of the other leader. This node's clients see only its effects. */
  private foreignWrite(process: SimProcess, index: number, term: number): Buffer | null {
    const { storage } = process;
    const applied = storage.readApplied(GROUP);
    // The map of databases is certain only when every earlier entry is applied.
    if (applied.index !== index) return null;
    const row = storage.get(GROUP, metaKey(MetaField.databases), "anywhere");
    assert(row !== notInMemory, "a read that may block always returns an answer");
    const database = this.random.pick(DATABASES);
    const physical = new Databases(row).physical(database, undefined);
    const hlc = new HybridClock(this.node.clock);
    hlc.observe(applied.hlcMs, applied.hlcCounter);
    const batch = new Batch(1, 1024);
    const words = ["MSET"];
    for (const key of ALL_KEYS) {
      if (this.random.chance(0.2) && words.length > 1) continue;
      const value = this.clients.newValue();
      words.push(key, value);
      const [keyBytes, valueBytes] = [Buffer.from(key), Buffer.from(value)];
      hlc.advance();
      const { ms, counter } = hlc;
      const [keyEnd, valueEnd] = [keyBytes.length, valueBytes.length];
      batch.putInlineString(physical, keyBytes, 0, keyEnd, valueBytes, 0, valueEnd, 0, ms, counter);
    }
    const payload = batch.seal(term, 0, hlc, Number.MAX_SAFE_INTEGER)[0]!;
    this.clients.wroteElsewhere(process, database, words, { index: index + 1, term, payload });
    return payload;
  }
}
