// Answers the manager's questions about the Redis clients of this node. It costs nothing while nobody asks.
import { CommandRequests } from "../../../protocols/redis/index";
import type { ActiveClient, NodeActivity } from "../../../cluster/control/index";
import type { FullNode } from "../../protocol-wiring/index";
import { HotKeyWatch } from "./hot-key-watch";
import { LargestKeySearch } from "./largest-key-search";

type Redis = FullNode["redis"];
type Connection = NonNullable<ReturnType<Redis["clients"]["get"]>>;

const MAX_SLOW_COMMANDS = 128;
const MAX_CLIENTS = 200;
const MAX_SOURCES = 200;
const MAX_NAME_BYTES = 200;

/** After `stopped`, it leaves the storage alone. */
export function activityOf({ redis }: FullNode, stopped: AbortSignal): NodeActivity {
  const hotKeys = new HotKeyWatch(redis);
  const requests = new CommandRequests(redis);
  let search: LargestKeySearch | undefined;
  return {
    slowCommands: () => redis.accounting.slowLog.newest(MAX_SLOW_COMMANDS),
    listClients: () => listClients(redis),
    closeClient({ id, address }) {
      const client = redis.clientList.own.get(id);
      if (client === undefined || client.isClosed || client.peer.remoteAddress !== address) return false;
      client.cutOff();
      return true;
    },
    hotKeys: () => hotKeys.measure(),
    largestKeys({ restarts }) {
      if (restarts) search?.cancel();
      if (restarts || search === undefined) search = new LargestKeySearch(redis, requests, stopped);
      return search.advance();
    },
  };
}

/** A stand-in is listed by the node of its client. */
function listClients({ clientList, clock }: Redis): ReturnType<NodeActivity["listClients"]> {
  const own = [...clientList.own.values()].filter(({ isClosed }) => !isClosed);
  const sources = new Map<string, { host: string; user: string; clients: number }>();
  for (const { peer, user } of own) {
    const host = peer.remoteAddress.replace(/:\d+$/, "");
    const name = `${host} ${user.name}`;
    sources.set(name, { host, user: user.name, clients: (sources.get(name)?.clients ?? 0) + 1 });
  }
  const listed = own
    .map((client) => ({ client, bytes: bufferedBytesOf(client) }))
    .sort((a, b) => b.bytes - a.bytes || b.client.lastInteractionMs - a.client.lastInteractionMs)
    .slice(0, MAX_CLIENTS);
  return {
    total: own.length,
    sources: [...sources.values()].sort((a, b) => b.clients - a.clients).slice(0, MAX_SOURCES),
    clients: listed.map(({ client, bytes }) => ({
      id: client.id,
      address: client.peer.remoteAddress,
      name: client.name.slice(0, MAX_NAME_BYTES),
      user: client.user.name,
      library: `${client.libraryName} ${client.libraryVersion}`.trim().slice(0, MAX_NAME_BYTES),
      state: stateOf(client),
      lastCommand: client.lastCommand ?? "",
      ageMs: Math.max(0, clock.wallMs() - client.createdAtMs),
      idleMs: clock.monotonicMs() - client.lastInteractionMs,
      bufferedBytes: bytes,
    })),
  };
}

function bufferedBytesOf({ parser, transaction, replies, peer }: Connection): number {
  return parser.pendingBytes + transaction.queuedBytes + replies.pendingBytes + peer.bufferedBytes;
}

function stateOf(client: Connection): ActiveClient["state"] {
  if (client.isBlocked) return "blocked";
  if (client.isBusy) return "running";
  if (client.transaction.isOpen) return "transaction";
  return client.isMonitor ? "monitoring" : client.isSubscribed ? "subscribed" : "idle";
}
