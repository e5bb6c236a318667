// Open loop: batches are due at a fixed rate. Each is sent as soon as a connection is free, and its latency counts from
// the moment it was due. So if a server stalls, every request that became due in the meantime shows the delay.
//
// Polling without a pause would take a core from the server. So the loop sleeps until the next batch is due, or until a reply
// arrives. The result also says how late batches were sent although a connection was free. One load runs at a time.
import { RingQueue } from "../../src/base/primitives/index";
import { LatencyRecord } from "./latency-record";
import { UNSENT } from "./latency-trace";
import type { LoadResult } from "./load-messages";
import { nowUs } from "./loop-connections";
import type { LoopConnection, LoopConnections } from "./loop-connections";
import { OpenLoopSchedule } from "./open-loop-schedule";
import { loadNap } from "./precise-nap";
import type { Nap } from "./precise-nap";

/** After the last due time, overdue batches may still be sent for this share of the load's duration. */
const GRACE_SHARE = 0.5;

export class OpenLoop {
  private readonly latencies = new LatencyRecord();
  private readonly lateness = new LatencyRecord();
  private nap: Nap | undefined;
  /** Free connections. The one that has waited longest comes first, so that all take part. */
  private free = new RingQueue<LoopConnection>();
  private schedule = new OpenLoopSchedule(0, 1, 0);
  /** Whether a turn is scheduled. If only a reply can bring new work, none is, and the event loop can sleep. */
  private armed = false;
  private lastSendUs = 0;
  private freeSinceUs = 0;
  private busy = 0;
  private batchesDone = 0;
  private unsent = 0;
  /** Both are empty unless the load is traced. */
  private tracedKinds = new Uint8Array();
  private tracedUs = new Float32Array();
  private finished: (() => void) | undefined;

  constructor(private readonly connections: LoopConnections) {}

  /**
   * Sends `rate` requests per second for some seconds and resolves after the last reply. Rejects at the first wrong
   * reply. With the names of the workload's `commands`, the result has a trace.
   */
  async run(seconds: number, rate: number, commands?: readonly string[]): Promise<LoadResult> {
    const { connections } = this;
    this.nap ??= loadNap();
    connections.begin(this);
    this.latencies.reset();
    this.lateness.reset();
    this.batchesDone = 0;
    this.unsent = 0;
    this.busy = 0;
    this.free = new RingQueue(connections.all.length + 1);
    for (const connection of connections.all) this.free.push(connection);
    const startedUs = nowUs();
    this.freeSinceUs = startedUs;
    this.schedule = new OpenLoopSchedule(startedUs, rate / connections.pipeline, seconds);
    const startedAtMs = Date.now();
    this.tracedKinds = new Uint8Array(commands === undefined ? 0 : this.schedule.total);
    this.tracedUs = new Float32Array(this.tracedKinds.length);
    this.lastSendUs = startedUs + seconds * 1e6 * (1 + GRACE_SHARE);
    await new Promise<void>((resolve) => {
      this.finished = () => {
        this.finished = undefined;
        resolve();
      };
      this.proceed(startedUs);
    });
    const result = connections.end(this.batchesDone, startedUs, this.latencies);
    const unsent = this.unsent * connections.pipeline;
    const trace = commands && {
      startedAtMs,
      rate: rate / connections.pipeline,
      commands,
      kinds: this.tracedKinds.slice(0, this.schedule.total),
      latenciesUs: this.tracedUs.slice(0, this.schedule.total),
    };
    return {
      ...result,
      openLoop: { rate, unsent, lateness: this.lateness.summary() },
      ...(trace && { trace }),
    };
  }

  /** Ends the load when the batches that are due by now are answered. */
  end(): void {
    if (this.finished === undefined) return;
    const now = nowUs();
    this.schedule.endAt(now);
    this.proceed(now);
  }

  answered(connection: LoopConnection, now: number): void {
    this.record(connection.startedUs, now, connection.batch.kind ?? 0);
    this.batchesDone++;
    this.busy--;
    if (this.free.length === 0) this.freeSinceUs = now;
    this.free.push(connection);
    this.proceed(now);
  }

  failed(): void {
    this.finished?.();
  }

  private record(dueUs: number, now: number, kind: number): void {
    this.latencies.record(now - dueUs);
    if (this.tracedUs.length === 0) return;
    const batch = this.schedule.batchAt(dueUs);
    this.tracedKinds[batch] = kind;
    this.tracedUs[batch] = now - dueUs;
  }

  /** Sends all due batches. Then ends the load, or schedules a turn for the batches that become due later. */
  private proceed(now: number): void {
    this.sendDue(now);
    if (this.schedule.exhausted) {
      if (this.busy === 0) this.finished?.();
    } else if (this.free.length > 0 && !this.armed) {
      this.armed = true;
      setImmediate(this.turn);
    }
  }

  /** Sleeps until the next batch is due or a reply arrives. The event loop reads it before the next turn. */
  private readonly turn = (): void => {
    this.armed = false;
    if (this.finished === undefined) return;
    const napUs = Math.ceil(this.schedule.nextDueUs - nowUs());
    if (napUs > 0 && !this.schedule.exhausted) this.nap!(napUs);
    this.proceed(nowUs());
  };

  private sendDue(now: number): void {
    for (let connection = this.free.peek(); connection !== undefined; connection = this.free.peek()) {
      const dueUs = this.schedule.take(now);
      if (dueUs === undefined) return;
      this.free.shift();
      this.lateness.record(now - Math.max(dueUs, this.freeSinceUs));
      connection.startedUs = dueUs;
      this.busy++;
      this.connections.send(connection);
    }
    if (now > this.lastSendUs) this.giveUp(now);
  }

  /**
   * Drops the due batches that were not sent. Their latency is the time they have waited, which is less than it would
   * have become.
   */
  private giveUp(now: number): void {
    for (const dueUs of this.schedule.abandon()) {
      this.record(dueUs, now, UNSENT);
      this.unsent++;
    }
  }
}
