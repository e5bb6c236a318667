// The connections of a router to the nodes. Each shard has a limited pool at each node, so a slow shard delays no other. Requests that
// wait for data have pools of their own, because they may hold a connection for hours.
import { Pool, buildConnector } from "undici";
import type { Dispatcher } from "undici";
import { errorText } from "../../../base/primitives/index";

export interface NodePoolOptions {
  /** For each shard and node. */
  readonly connections: number;
  /** For https. Each part is in PEM. */
  readonly tls: {
    readonly ca?: Buffer;
    readonly cert?: Buffer;
    readonly key?: Buffer;
    /** Calls `listener` whenever these parts have new contents. */
    readonly whenRenewed?: (listener: () => void) => void;
  };
}

export type Headers = Record<string, string | undefined>;

/** The names of pools that belong to no shard. */
export const WAITING = "waiting";
const CONTROL = "control";

const MAX_WAITING = 4096;
const CONTROL_CONNECTIONS = 4;
/** Requests of one pool that have no connection yet. */
const MAX_QUEUED = 4096;
const CONNECT_MS = 2000;
const CONTROL_MS = 3000;
/** Nodes keep a connection far longer, so their closing never crosses a request. */
const IDLE_MS = 30_000;
/** A node that has failed is the last choice for this long. */
const DOWN_MS = 2000;

export class NodePool {
  open = 0;
  wasUsed = true;

  constructor(
    readonly dispatcher: Dispatcher,
    private readonly maxOpen: number,
  ) {}

  get isFull(): boolean {
    return this.open >= this.maxOpen;
  }
}

export class NodePools {
  /** By URL, and then by name. */
  private readonly pools = new Map<string, Map<string, NodePool>>();
  private readonly failedMs = new Map<string, number>();
  private readonly pruning = setInterval(() => this.prune(), IDLE_MS).unref();
  private connector: buildConnector.connector;

  constructor(private readonly options: NodePoolOptions) {
    // A connection carries one request at a time, so closing it cancels no other.
    const build = () => buildConnector({ ...options.tls, timeout: CONNECT_MS, allowH2: false });
    this.connector = build();
    options.tls.whenRenewed?.(() => {
      this.connector = build();
    });
  }

  /** `name` is a shard's id, "" for requests without a key, or WAITING. */
  of(url: string, name: string): NodePool {
    let pools = this.pools.get(url);
    if (pools === undefined) {
      pools = new Map<string, NodePool>();
      this.pools.set(url, pools);
    }
    let pool = pools.get(name);
    if (pool === undefined) {
      pool = this.newPool(url, name);
      pools.set(name, pool);
    }
    pool.wasUsed = true;
    return pool;
  }

  /** A request of the router itself. */
  async get(url: string, path: string, headers: Headers): Promise<{ status: number; text: string }> {
    const { dispatcher } = this.of(url, CONTROL);
    try {
      const signal = AbortSignal.timeout(CONTROL_MS);
      const { statusCode, body } = await dispatcher.request({ method: "GET", path, headers, signal });
      return { status: statusCode, text: await body.text() };
    } catch (error) {
      this.failed(url);
      throw new Error(`${url} does not answer as a router port: ${errorText(error)}.`, { cause: error });
    }
  }

  failed(url: string): void {
    this.failedMs.set(url, performance.now());
  }

  isDown(url: string): boolean {
    const failedMs = this.failedMs.get(url);
    if (failedMs !== undefined && performance.now() - failedMs < DOWN_MS) return true;
    if (failedMs !== undefined) this.failedMs.delete(url);
    return false;
  }

  async close(): Promise<void> {
    clearInterval(this.pruning);
    const all = [...this.pools.values()].flatMap((pools) => [...pools.values()]);
    await Promise.all(all.map(({ dispatcher }) => dispatcher.destroy()));
  }

  private newPool(url: string, name: string): NodePool {
    const connections =
      name === WAITING ? MAX_WAITING : name === CONTROL ? CONTROL_CONNECTIONS : this.options.connections;
    const dispatcher = new Pool(url, {
      connections,
      allowH2: false,
      connect: (target, done) => this.connector(target, done),
      keepAliveTimeout: IDLE_MS,
      keepAliveMaxTimeout: IDLE_MS,
      // Each request has its own time limit.
      headersTimeout: 0,
      bodyTimeout: 0,
    });
    return new NodePool(dispatcher, connections + (name === WAITING ? 0 : MAX_QUEUED));
  }

  /** Leaders change and shards go, so pools fall out of use. */
  private prune(): void {
    for (const [url, pools] of this.pools) {
      for (const [name, pool] of pools) {
        if (!pool.wasUsed && pool.open === 0 && pools.delete(name)) void pool.dispatcher.destroy();
        pool.wasUsed = false;
      }
      if (pools.size === 0) this.pools.delete(url);
    }
  }
}
