// Keeps the memory that all clients of a node hold within `maxmemory-clients`: their input, their unread output, and their state.
//
//   a quarter of the limit in unread replies   the commands of slow readers wait (path/connection/output-pace.ts)
//   three quarters in all                      the input of slow readers waits, too
//   the limit                                  the clients that hold most are evicted
//
// Each client reports its size when that may have grown. Output leaves without notice, so all are counted again before an eviction.
import { DEFAULT_CLIENT_MEMORY_PERCENT } from "../../../database/facade/index";
import type { LiveSettings } from "../../../database/facade/index";
import type { Client } from "../path/client";
import { ERR_EVICTED } from "../dispatch-errors";
import { heldBytesOf, singleBytesOf } from "./held-bytes";

export interface ClientMemoryScope {
  readonly settings: LiveSettings;
  /** Those with a connection. The limits of stand-ins hold on the nodes of their clients, and those of requests at their own ports. */
  readonly clients: ReadonlyMap<number, Client>;
  readonly statistics: { evictedClientsTotal: number };
  /** `--memory` of this core, and the number of cores that share a limit in bytes. */
  readonly memoryBytes: number;
  readonly cores: number;
  readonly log: { warn(facts: object, text: string): void } | undefined;
}

const ROOMY_SHARE = 3 / 4;
/** While the total stays over the limit, all clients are counted again when it has grown by this part of the limit. */
const STEP_SHARE = 1 / 16;

export class ClientMemory {
  totalBytes = 0;
  /** The part of the total that the sockets of slow readers hold. */
  unreadOutputBytes = 0;
  limitBytes = Infinity;
  /** Is told that much memory has become garbage. A whole burst may pass before any timer runs. */
  onEvicted: (() => void) | undefined;
  private checkAtBytes = Infinity;

  constructor(private readonly scope: ClientMemoryScope) {
    this.review();
  }

  get hasRoom(): boolean {
    return this.totalBytes < this.limitBytes * ROOMY_SHARE;
  }

  /** Call this when the client may hold more, and when it has left. It may evict any client. */
  count(client: Client): void {
    this.recount(client);
    if (this.totalBytes > this.checkAtBytes) this.evict();
  }

  /** Call this every second, and when the setting has changed. */
  review(): void {
    const { settings, memoryBytes, cores } = this.scope;
    const { bytes = 0, percent = 0 } = settings.maxClientMemory ?? { percent: DEFAULT_CLIENT_MEMORY_PERCENT };
    this.limitBytes = bytes / cores || (percent > 0 ? (memoryBytes * percent) / 100 : Infinity);
    this.evict();
  }

  refusedPipeline(): void {
    const { totalBytes, limitBytes, scope } = this;
    scope.statistics.evictedClientsTotal++;
    scope.log?.warn(
      { totalBytes, limitBytes },
      "a client reads no replies, so the rest of its pipeline is refused",
    );
  }

  private recount(client: Client): void {
    const heldBytes = client.isClosed ? 0 : heldBytesOf(client);
    this.totalBytes += heldBytes - client.countedBytes;
    client.countedBytes = heldBytes;
  }

  private evict(): void {
    const { limitBytes, scope } = this;
    let largestSingleBytes = 0;
    for (const client of scope.clients.values()) {
      this.recount(client);
      largestSingleBytes = Math.max(largestSingleBytes, Math.min(client.countedBytes, singleBytesOf(client)));
    }
    // Without a setting, a node of any size takes the largest value.
    const allowedBytes = limitBytes + (scope.settings.maxClientMemory === undefined ? largestSingleBytes : 0);
    this.checkAtBytes = Infinity;
    if (this.totalBytes > allowedBytes) this.evictLargest(this.totalBytes - allowedBytes);
    this.checkAtBytes = Math.max(limitBytes, this.totalBytes + limitBytes * STEP_SHARE);
  }

  private evictLargest(excessBytes: number): void {
    const { clients, statistics, log } = this.scope;
    const { totalBytes, limitBytes } = this;
    const candidates = [...clients.values()].filter(
      ({ noEvict, countedBytes }) => !noEvict && countedBytes > 0,
    );
    // Clients that must stay may hold the whole excess. The others would then go in vain.
    if (candidates.reduce((sum, { countedBytes }) => sum + countedBytes, 0) < excessBytes) return;
    let [evicted, freedBytes] = [0, 0];
    for (const client of candidates.sort((one, other) => other.countedBytes - one.countedBytes)) {
      if (freedBytes >= excessBytes) break;
      freedBytes += client.countedBytes;
      if (!client.parser.hasFailed) evicted++;
      // A client that does not read would not see an error.
      if (2 * (client.replies.pendingBytes + client.pausedReadBytes) > client.countedBytes) client.cutOff();
      else client.origin.refuseInput?.(ERR_EVICTED);
      this.recount(client);
    }
    statistics.evictedClientsTotal += evicted;
    this.onEvicted?.();
    log?.warn(
      { evicted, totalBytes, limitBytes },
      "clients hold more than maxmemory-clients, so the largest are disconnected",
    );
  }
}
