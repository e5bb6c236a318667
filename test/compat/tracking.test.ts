// Compares CLIENT TRACKING with redis-server: several clients in all modes read and write a few keys. After each command,
// every connection must have received the same from both servers. BASALT_TEST_SEED sets the seed, BASALT_COMPAT_STEPS the
// number of commands.
import { SeededRandom } from "../../src/base/primitives/index";
import type { ByteString } from "../../src/base/primitives/index";
import { IS_CLUSTER, IS_SHARDED, TestedServer } from "../support/cluster/tested-server";
import { TypedClient } from "./typed-client";
import { FrameClient } from "./frame-client";
import { ReferenceServer } from "./reference-server";

const SEED = Number(process.env["BASALT_TEST_SEED"] ?? 5);
const STEPS = Number(process.env["BASALT_COMPAT_STEPS"] ?? 1000);
const CLIENTS = 5;
const KEYS = ["a", "ab", "b", "ba", "c"];
const PREFIXES = ["a", "b", "ab", "", "x"];

/** REDIRECT and the number of a client stand for that client's id, which differs between the servers. */
function switching(random: SeededRandom): ByteString[] {
  const words = ["CLIENT", "TRACKING", random.chance(0.75) ? "ON" : "OFF"];
  if (random.chance(0.3)) words.push("BCAST");
  while (random.chance(0.2)) words.push("PREFIX", random.pick(PREFIXES));
  if (random.chance(0.4)) words.push(random.pick(["OPTIN", "OPTOUT", "NOLOOP", "NOLOOP"]));
  if (random.chance(0.2)) words.push("REDIRECT", String(random.between(0, CLIENTS - 1)));
  return words;
}

function using(random: SeededRandom): ByteString[] {
  const key = (): ByteString => random.pick(KEYS);
  const choices: (() => ByteString[])[] = [
    () => ["GET", key()],
    () => ["GET", key()],
    () => ["MGET", key(), key()],
    () => ["EXISTS", key(), key()],
    () => ["TTL", key()],
    () => ["SET", key(), "1"],
    () => ["SET", key(), "2"],
    () => ["INCR", key()],
    () => ["MSET", key(), "1", key(), "2"],
    () => ["DEL", key(), key()],
    () => ["EXPIRE", key(), "1000"],
    () => ["PERSIST", key()],
    () => ["RENAME", key(), key()],
    () => ["APPEND", key(), "1"],
    () => ["GETDEL", key()],
    () => ["CLIENT", "CACHING", random.pick(["YES", "NO"])],
    () => ["CLIENT", "TRACKINGINFO"],
    () => [random.pick(["FLUSHALL", "FLUSHDB", "PING", "PING", "RESET"])],
  ];
  return random.pick(choices)();
}

interface Client {
  readonly ends: readonly FrameClient[];
  readonly ids: readonly string[];
  /** See "noloop-forgets" in differences.json. After its own changes, the client reads all keys again. */
  readsAgain: boolean;
  skipsOwn: boolean;
}

function nextCommand(client: Client, random: SeededRandom): ByteString[] {
  if (client.readsAgain) {
    client.readsAgain = false;
    return ["MGET", ...KEYS];
  }
  const words = random.chance(0.15) ? switching(random) : using(random);
  if (words.includes("NOLOOP")) client.skipsOwn = true;
  client.readsAgain = client.skipsOwn;
  return words;
}

async function connect(ports: readonly number[], protocol: "2" | "3"): Promise<Client> {
  const ends = await Promise.all(ports.map((port) => FrameClient.connect(port)));
  const ids = [];
  for (const end of ends) {
    end.send(["HELLO", protocol]);
    await end.taken();
    end.send(["CLIENT", "ID"]);
    ids.push((await end.taken())[0]!.slice(1));
  }
  return { ends, ids, readsAgain: false, skipsOwn: false };
}

/** One command may change several keys. Their order has no meaning. */
function comparable(frames: readonly string[], ids: readonly string[][], server: number): string[] {
  const named = frames.map((frame) =>
    frame.replace(/(redirect" |redir-broken" ):(\d+)/g, (whole, head: string, id: string) => {
      const client = ids.findIndex((each) => each[server] === id);
      return client < 0 ? whole : `${head}client ${client}`;
    }),
  );
  const isMessage = (frame: string): boolean => frame.includes("invalidate");
  return [...named.filter((frame) => !isMessage(frame)), ...byKey(named.filter(isMessage)).sort()];
}

/** Each shard sends a message of its own. So with shards, only the set of invalidated keys is compared. */
function byKey(messages: string[]): string[] {
  if (!IS_SHARDED) return messages;
  const single = messages.flatMap((message) => {
    const [, head, keys] = /^(.*invalidate" )\*\[(.*)\]\]$/.exec(message) ?? [];
    return keys?.split(" ").map((key) => `${head}${key}`) ?? [message];
  });
  return [...new Set(single)];
}

test(`clients with caches hear of the same changes as with redis-server (seed ${SEED})`, async () => {
  const reference = await ReferenceServer.start();
  if (reference === undefined) return;
  const basalt = await TestedServer.start();
  const observer = await TypedClient.connect(basalt.redisPort);
  const random = new SeededRandom(SEED);
  const ports = [reference.port, basalt.redisPort];
  const clients: Client[] = [];
  const seen = new Set<string>();
  try {
    for (let i = 0; i < CLIENTS; i++) clients.push(await connect(ports, i < 3 ? "3" : "2"));
    const ids = clients.map((client) => [...client.ids]);
    // A client with RESP2 gets the messages of another one.
    for (const end of clients[4]!.ends) end.send(["SUBSCRIBE", "__redis__:invalidate"]);
    for (const end of clients[4]!.ends) await end.taken();
    const history: string[] = [];
    for (let step = 0; step < STEPS; step++) {
      const again = clients.findIndex(({ readsAgain }) => readsAgain);
      const at = again < 0 ? random.between(0, CLIENTS - 2) : again;
      const words = nextCommand(clients[at]!, random);
      history.push(`${at}: ${words.join(" ")}`);
      clients[at]!.ends.forEach((end, server) => {
        const redirect = words.indexOf("REDIRECT");
        end.send(
          words.map((word, i) => (redirect > 0 && i === redirect + 1 ? ids[Number(word)]![server]! : word)),
        );
      });
      // In a pipeline, Basalt sends the message behind the replies to commands that it has run before the commit.
      await Promise.all(clients[at]!.ends.map((end) => end.arrival()));
      // A node tells its clients of a change when it has applied it. DBSIZE waits for that.
      if (IS_CLUSTER || IS_SHARDED) await observer.call("DBSIZE");
      const framesOf = ({ ends }: Client): Promise<string[][]> =>
        Promise.all(ends.map(async (end, server) => comparable(await end.taken(), ids, server)));
      // The sender first: when it has its reply, the messages to the others have left.
      const own = await framesOf(clients[at]!);
      const all = await Promise.all(
        clients.map(async (client, index) => (index === at ? own : framesOf(client))),
      );
      const recent = history.slice(-12).reverse().join("\n");
      for (const [index, [expected, received]] of all.entries()) {
        const place = `client ${index} after\n${recent}`;
        expect({ place, frames: received }).toEqual({ place, frames: expected });
        for (const frame of expected!) if (frame.includes("invalidate")) seen.add(frame.slice(0, 60));
      }
    }
  } finally {
    for (const client of clients) for (const end of client.ends) end.close();
    await observer.close();
    await reference.stop();
    await basalt.close();
  }
  expect(seen.size).toBeGreaterThan(5);
});
