// Closed loop: every connection writes a batch, waits for all its replies and writes the next one. A latency lasts from
// the write of a batch to its last reply. While a server stalls, it receives no requests, so the latencies do not show
// the full effect of the stall. The open loop does show it. One load runs at a time.
import { LatencyRecord } from "./latency-record";
import type { LoadResult } from "./load-messages";
import { nowUs } from "./loop-connections";
import type { LoopEvents } from "./loop-connections";

/** The limit of a load: no batch starts after this time, or after this number of batches. */
export interface LoadLimit {
  readonly seconds?: number;
  readonly batches?: number | undefined;
}

/** The clients of a load, each with at most one batch in progress. */
export interface LoopClients<Client> {
  readonly all: readonly Client[];
  begin(events: LoopEvents<Client>): void;
  send(client: Client): void;
  end(batches: number, startedUs: number, latencies: LatencyRecord): LoadResult;
}

export class ClosedLoop<Client extends { startedUs: number; batch?: { readonly isUntimed?: boolean } }> {
  private readonly latencies = new LatencyRecord();
  private busy = 0;
  private deadlineUs = 0;
  private batchesLeft = 0;
  private batchesDone = 0;
  private finished: (() => void) | undefined;

  constructor(private readonly clients: LoopClients<Client>) {}

  /** Runs the load until its limit and resolves after the last reply. Rejects at the first wrong reply. */
  async run(limit: LoadLimit): Promise<LoadResult> {
    const { clients } = this;
    clients.begin(this);
    this.latencies.reset();
    this.batchesDone = 0;
    const startedUs = nowUs();
    this.deadlineUs = limit.seconds === undefined ? Infinity : startedUs + limit.seconds * 1e6;
    this.batchesLeft = limit.batches ?? Infinity;
    await new Promise<void>((resolve) => {
      this.finished = resolve;
      this.busy = clients.all.length;
      for (const client of clients.all) this.proceed(client, startedUs);
    });
    return clients.end(this.batchesDone, startedUs, this.latencies);
  }

  answered(client: Client, now: number): void {
    if (client.batch?.isUntimed !== true) this.latencies.record(now - client.startedUs);
    this.batchesDone++;
    this.proceed(client, now);
  }

  failed(): void {
    this.finished?.();
  }

  /** Sends the next batch of a client, or ends its part in the load. */
  private proceed(client: Client, now: number): void {
    if (now >= this.deadlineUs || this.batchesLeft <= 0) {
      if (--this.busy === 0) this.finished?.();
      return;
    }
    this.batchesLeft--;
    client.startedUs = now;
    this.clients.send(client);
  }
}
