// Everything that one master of the source sends: a dump, and then its changes. An upstream outlives its connections, and moves to
// the new master after a failover.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../../base/primitives/index";
import { size } from "../../terminal/index";
import type { ProgressLine } from "../../terminal/index";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { SpillQueue, sharedLimits } from "../spill-queue";
import { ReplicationLink } from "./replication-link";
import type { Position } from "./replication-link";

const POLL_MS = 20;

export class Upstream {
  readonly queue: SpillQueue;
  /** Holds a dump that has been checked, until it is loaded. */
  readonly checked: SpillQueue;
  link: ReplicationLink | undefined;
  /** The queue begins with a dump that nobody has begun to read. */
  hasNewDump = false;

  /** `upstreams` is the number of upstreams that share the memory. */
  constructor(
    public address: RedisAddress,
    upstreams: number,
  ) {
    this.queue = new SpillQueue(sharedLimits(upstreams));
    this.checked = new SpillQueue(sharedLimits(upstreams));
  }

  get isConnected(): boolean {
    return this.link !== undefined && this.link.lostBecause === undefined;
  }

  /** The link ends if the address is another one. */
  moveTo(address: RedisAddress): void {
    if (shownAddress(address) === shownAddress(this.address)) return;
    this.address = address;
    this.link?.lose(`${shownAddress(address)} has become the master`);
  }

  /** Continues after `from` if the server can. Otherwise it sends a dump. */
  async connect(from: Position | undefined): Promise<ReplicationLink> {
    this.link?.lose("it is replaced");
    this.link = await ReplicationLink.open(this.address, this.queue, from);
    this.hasNewDump = this.link.fileAt !== undefined;
    return this.link;
  }

  close(): void {
    this.link?.close();
    this.queue.clear();
    this.checked.clear();
  }
}

/**
 * Waits until each upstream has a whole dump in its queue, and returns the positions of these dumps. The masters make them at the
 * same time. `checkCancelled` may throw to end the wait.
 */
export async function receiveDumps(
  upstreams: readonly Upstream[],
  progress: ProgressLine,
  checkCancelled: () => void = () => undefined,
): Promise<Position[]> {
  const attempts = await Promise.allSettled(
    upstreams.map(async (upstream) =>
      upstream.hasNewDump && upstream.isConnected ? upstream.link! : upstream.connect(undefined),
    ),
  );
  const links = attempts.map((attempt) => {
    if (attempt.status === "rejected") throw attempt.reason;
    return attempt.value;
  });
  progress.postpone();
  while (links.some((link) => link.isReceivingFile)) {
    checkCancelled();
    for (const { queue } of upstreams) queue.check();
    const reason = links.find((link) => link.isReceivingFile && link.lostBecause !== undefined)?.lostBecause;
    if (reason !== undefined)
      throw new BasaltError("UNREACHABLE", `Redis has ended the connection too early: ${reason}.`, {
        retryable: true,
      });
    progress.show(
      undefined,
      () => `Receiving the data: ${size(upstreams.reduce((sum, { queue }) => sum + queue.bytes, 0))}`,
    );
    await sleep(POLL_MS);
  }
  for (const upstream of upstreams) upstream.hasNewDump = false;
  return links.map(({ fileAt, received }) => fileAt ?? received);
}
