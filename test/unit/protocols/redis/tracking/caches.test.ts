// Clients on every node of a cluster cache what they read, while others write, and while the leader changes. In the end, no
// client may hold a value that is outdated.
import { SeededRandom } from "../../../../../src/base/primitives/index";
import { PushReply, ReplyError, ReplyParser } from "../../../../../src/formats/resp/index";
import type { Reply } from "../../../../../src/formats/resp/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import { RedisCluster } from "../redis-cluster";
import type { ClusterClient } from "../redis-cluster";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? Date.now() % 1e6);
const ROUNDS = 12;
const STEPS = 250;
const KEYS = ["a", "b", "c", "d"];

type Sent = { readonly key: string; readonly isRead: boolean };

/** Does what a client library does: keeps replies to GET, and drops them when it is told. */
class CachingClient {
  readonly cache = new Map<string, Reply>();
  private readonly parser = new ReplyParser();
  private readonly sent: Sent[] = [];
  invalidations = 0;

  constructor(private readonly client: ClusterClient) {}

  send(isRead: boolean, key: string, value = ""): void {
    this.sent.push({ key, isRead });
    if (isRead) this.client.send("GET", key);
    else this.client.send("SET", key, value);
  }

  take(): void {
    for (const bytes of this.client.socket.received.splice(0)) this.parser.push(bytes);
    for (let reply = this.parser.next(); reply !== undefined; reply = this.parser.next()) {
      if (reply instanceof PushReply) this.drop(reply.items[1]);
      else this.keep(reply);
    }
  }

  private keep(reply: Reply): void {
    const { isRead, key } = this.sent.shift()!;
    if (isRead && !(reply instanceof ReplyError)) this.cache.set(key, reply);
  }

  private drop(keys: Reply | undefined): void {
    this.invalidations++;
    if (Array.isArray(keys)) for (const key of keys) this.cache.delete(String(key));
    else this.cache.clear();
  }
}

function trouble(cluster: RedisCluster, random: SeededRandom): void {
  const node = random.between(1, 3);
  const choices = [
    () => cluster.hosts.isolate(node),
    () => cluster.hosts.heal(),
    () => cluster.hosts.heal(),
    () => void cluster.node(node).host.group.transferLeadership(random.between(1, 3)),
    () => cluster.pass(ELECTION_MS),
  ];
  random.pick(choices)();
}

test(`no client keeps an outdated value (seed ${SEED})`, () => {
  let kept = 0;
  let invalidations = 0;
  for (let round = 0; round < ROUNDS; round++) {
    const random = new SeededRandom(SEED + round);
    const cluster = new RedisCluster();
    cluster.lead(1);
    const clients = [1, 1, 2, 2, 3, 3].map((node, at) => {
      const client = cluster.connect(node);
      client.call("HELLO", 3);
      client.call("CLIENT", "TRACKING", "ON", ...(at % 2 === 0 ? ["NOLOOP"] : []));
      return new CachingClient(client);
    });
    const writer = cluster.connect(2);
    for (let step = 0; step < STEPS; step++) {
      const client = random.pick(clients);
      const key = random.pick(KEYS);
      // A client with NOLOOP would have to keep its own changes in its cache, so only the others write.
      if (random.chance(0.7)) client.send(true, key);
      else if (clients.indexOf(client) % 2 === 1) client.send(false, key, String(step));
      else writer.send("SET", key, String(step));
      if (random.chance(0.3)) cluster.hop();
      if (random.chance(0.2)) cluster.settle();
      if (random.chance(0.1)) cluster.pass(TICK_MS);
      if (random.chance(0.04)) trouble(cluster, random);
      for (const each of clients) each.take();
    }
    cluster.hosts.heal();
    cluster.pass(3 * ELECTION_MS);
    cluster.settle();
    const reader = cluster.connect(1);
    const present = new Map(KEYS.map((key) => [key, reader.call("GET", key)]));
    for (const client of clients) {
      client.take();
      for (const [key, value] of client.cache)
        expect({ round, key, value }).toEqual({ round, key, value: present.get(key) });
      kept += client.cache.size;
      invalidations += client.invalidations;
    }
  }
  expect(kept).toBeGreaterThan(ROUNDS);
  expect(invalidations).toBeGreaterThan(ROUNDS * 10);
});
