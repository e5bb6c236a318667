// Measures HSET with and without an index. The requests are encoded beforehand: a client library would limit the run without an index.
import { once } from "node:events";
import { connect } from "node:net";
import type { Redis } from "ioredis";
import { SeededRandom } from "../../src/base/primitives/index";
import { encodeCommand } from "../../src/formats/resp/index";
import { against, inTurns } from "../harness/index";
import type { Report } from "../harness/index";

const WRITERS = 50;
const KEYS = 100_000;
const CONTENTS = 200_000;
const TURNS = 3;
const PREFIX = "item:";
const DIGITS = 5;

/** A query waits for the index. */
export async function caughtUp(client: Redis): Promise<void> {
  await client.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0, "TIMEOUT", 0);
}

/** Returns a function that makes the next request. Every request changes all three fields of a random key. */
function requestMaker(): () => Buffer {
  const random = new SeededRandom(1);
  const word = (): string => `word${random.below(random.between(1, 20_000))}`;
  const requests = Array.from({ length: CONTENTS }, () => {
    const [title, color, price] = [
      Array.from({ length: 5 }, word).join(" "),
      `c${random.below(50)}`,
      random.below(10_000),
    ];
    return encodeCommand([
      "HSET",
      PREFIX + "0".repeat(DIGITS),
      "title",
      title,
      "color",
      color,
      "price",
      String(price),
    ]);
  });
  const digitsAt = requests[0]!.indexOf(PREFIX) + PREFIX.length;
  let count = 0;
  return () => {
    const request = requests[count++ % CONTENTS]!;
    request.write(String(random.below(KEYS)).padStart(DIGITS, "0"), digitsAt, "latin1");
    return request;
  };
}

/** One writer with one command under way. Returns the number of its writes. */
async function write(port: number, next: () => Buffer, endMs: number): Promise<number> {
  let writes = 0;
  const buffer = Buffer.alloc(1024);
  const callback = (bytes: number): boolean => {
    if (buffer[0] !== ":".charCodeAt(0))
      socket.destroy(new Error(`HSET has failed: ${buffer.toString("latin1", 0, bytes)}`));
    else if (++writes > 0 && performance.now() < endMs) socket.write(next());
    else socket.end();
    return true;
  };
  const socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer, callback } }, () =>
    socket.write(next()),
  );
  await once(socket, "close");
  return writes;
}

/** The two loads take turns. The time includes that which the index needs to catch up. */
export async function compareWrites(
  report: Report,
  client: Redis,
  port: number,
  seconds: number,
): Promise<void> {
  const next = requestMaker();
  const rate = async (end?: () => Promise<void>): Promise<number> => {
    const startMs = performance.now();
    const counts = await Promise.all(
      Array.from({ length: WRITERS }, () => write(port, next, startMs + 1000 * seconds)),
    );
    await end?.();
    return (1000 * counts.reduce((sum, count) => sum + count)) / (performance.now() - startMs);
  };
  await rate();
  const pair = ["HSET with an index of three fields", "HSET without an index"] as const;
  const results = await inTurns(pair, TURNS, async (name) => {
    if (name === pair[1]) return { speed: await rate() };
    await client.call("FT.CREATE", ..."i SCHEMA title TEXT color TAG price NUMERIC".split(" "));
    await caughtUp(client);
    const speed = await rate(() => caughtUp(client));
    await client.call("FT.DROPINDEX", "i");
    return { speed };
  });
  report.compare([against(`HSET from ${WRITERS} clients, with an index / without`, pair)], results);
}
