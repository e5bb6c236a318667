// The servers behind the address of a source: one server, the masters of a Redis Cluster, or the master that a Sentinel names.
import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { badOption } from "../../../base/config/index";
import type { Reply } from "../../../formats/resp/index";
import { shownAddress } from "../redis-address";
import type { RedisAddress } from "../redis-address";
import { RedisConnection, isPassing } from "../redis-connection";
import { clusterView, masterOfKey } from "./cluster-nodes";
import type { ClusterView, Master } from "./cluster-nodes";

const ANSWER_TIMEOUT_MS = 10_000;

export interface SourceOptions {
  readonly address: RedisAddress;
  /** Which of a Sentinel's masters is meant. Not needed if it has only one. */
  readonly masterName: string | undefined;
  /** The login at that master, if it is not the one in the address. */
  readonly masterLogin: Pick<RedisAddress, "user" | "password"> | undefined;
}

type Kind = "server" | "cluster" | "sentinel";

export class SourceServers {
  /** The servers that together have all keys, as of the last `refresh`. */
  masters: readonly Master[];
  /** The nodes or Sentinels that can tell who the masters are. The one that has answered last comes first. */
  private informants: readonly RedisAddress[];
  private masterName: string | undefined;

  private constructor(
    private readonly options: SourceOptions,
    private readonly kind: Kind,
  ) {
    this.masters = [{ address: options.address, slots: [] }];
    this.informants = [options.address];
    this.masterName = options.masterName;
  }

  static async find(options: SourceOptions): Promise<SourceServers> {
    const kind = await ask(options.address, kindOfServer);
    if (kind !== "sentinel" && (options.masterName ?? options.masterLogin) !== undefined) {
      const place = shownAddress(options.address);
      throw badOption(`The options --master-… are for a Sentinel, and ${place} is none.`);
    }
    const servers = new SourceServers(options, kind);
    await servers.refresh();
    return servers;
  }

  /** For messages. */
  get name(): string {
    const { kind, masters } = this;
    const places = masters.map(({ address }) => shownAddress(address)).join(", ");
    if (kind === "sentinel") return `the master ${this.masterName ?? ""} at ${places}`;
    return masters.length > 1 ? `the ${masters.length} masters ${places}` : places;
  }

  /** Says which slots lie together, whoever their master is. Empty if one server has all keys. */
  get layout(): string {
    return layoutOf(this.masters);
  }

  /** The index of the master that has the key, or 0 if none has its slot. */
  masterOf(name: ByteString): number {
    return this.masters.length === 1 ? 0 : Math.max(0, masterOfKey(this.masters, name));
  }

  /** Asks who the masters are now. Throws if nobody answers. */
  async refresh(): Promise<void> {
    if (this.kind === "server") return;
    const { informants, options } = this;
    for (const [at, address] of informants.entries()) {
      try {
        const { masters, nodes } = await ask(address, (connection) =>
          this.kind === "cluster" ? viewOfCluster(connection) : this.viewOfSentinel(connection),
        );
        this.masters = masters;
        const known = [address, ...nodes, options.address];
        this.informants = [...new Map(known.map((node) => [shownAddress(node), node])).values()];
        return;
      } catch (error) {
        if (!isPassing(error) || at === informants.length - 1) throw error;
      }
    }
  }

  /** Whether slots are moving, or lie otherwise than in `layout`. Each master is asked, because only it knows of its moves. */
  async haveSlotsMoved(layout: string): Promise<boolean> {
    if (this.kind !== "cluster") return false;
    const views = await Promise.all(this.masters.map(({ address }) => ask(address, viewOfCluster)));
    return views.some(({ isMoving, masters }) => isMoving || layoutOf(masters) !== layout);
  }

  /** While a key moves, both masters or none of them may show it. */
  async checkSlotsRest(layout = this.layout): Promise<void> {
    if (!(await this.haveSlotsMoved(layout))) return;
    const sentence =
      "Slots are moving between the masters of the Redis Cluster, so keys could be missed. Try again when they rest.";
    throw new BasaltError("SLOTS_MOVING", sentence, { retryable: true });
  }

  private async viewOfSentinel(connection: RedisConnection): Promise<Pick<ClusterView, "masters" | "nodes">> {
    const { address } = connection;
    const names = recordsIn(await connection.demand("SENTINEL", "MASTERS")).map((master) =>
      master.get("name"),
    );
    this.masterName ??= names.length === 1 ? names[0] : undefined;
    const name = this.masterName;
    if (name === undefined || !names.includes(name)) {
      const advice =
        names.length === 0
          ? "no master."
          : `these masters: ${names.join(", ")}. Choose one with --master-name.`;
      throw badOption(`The Sentinel ${shownAddress(address)} watches ${advice}`);
    }
    const [host, port] = (await connection.demand("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)) as [
      string,
      string,
    ];
    const others = recordsIn(await connection.call("SENTINEL", "SENTINELS", name));
    return {
      masters: [
        { address: { ...address, ...this.options.masterLogin, host, port: Number(port) }, slots: [] },
      ],
      nodes: others.map((other) => ({
        ...address,
        host: other.get("ip") ?? "",
        port: Number(other.get("port")),
      })),
    };
  }
}

async function ask<T>(
  address: RedisAddress,
  question: (connection: RedisConnection) => Promise<T>,
): Promise<T> {
  return (await RedisConnection.open(address, { timeoutMs: ANSWER_TIMEOUT_MS })).use(question);
}

/** Every user may send HELLO. Servers before Redis 6 lack it, but they have no users either. */
export async function kindOfServer(connection: RedisConnection): Promise<Kind> {
  const [hello] = recordsIn([await connection.call("HELLO", 2)]);
  const mode = hello?.get("mode");
  if (mode !== undefined) return mode === "cluster" || mode === "sentinel" ? mode : "server";
  const nodes = await connection.call("CLUSTER", "NODES");
  if (typeof nodes === "string" && nodes.includes("myself")) return "cluster";
  return Array.isArray(await connection.call("SENTINEL", "MASTERS")) ? "sentinel" : "server";
}

async function viewOfCluster(connection: RedisConnection): Promise<ClusterView> {
  return clusterView(await connection.demandText("CLUSTER", "NODES"), connection.address);
}

function layoutOf(masters: readonly Master[]): string {
  return masters.length === 1 ? "" : masters.map(({ slots }) => slots.join(" ")).join(";");
}

/** Reads a list of lists of the form name, value, name, value … Values other than texts are left out. */
function recordsIn(reply: Reply): Map<string, string>[] {
  const lists = Array.isArray(reply) ? reply.filter((item) => Array.isArray(item)) : [];
  return lists.map((list) => {
    const record = new Map<string, string>();
    for (let at = 0; at < list.length; at += 2) {
      const [name, value] = [list[at], list[at + 1]];
      if (typeof name === "string" && typeof value === "string") record.set(name, value);
    }
    return record;
  });
}
