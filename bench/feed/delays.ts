// Measures the time from a write's reply until a consumer has its entry. The consumer takes all entries, but parses none: it shares two
// cores with the server and the load.
import { once } from "node:events";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Redis } from "ioredis";
import { encodeCommand } from "../../src/resp/index";

const PROBE = "probe:";
const DIGITS = 8;
const PAUSE_MS = 4;
const END = "+PONG\r\n";
const LONGEST_WAIT_MS = 20_000;

/** The delays in milliseconds, sorted, of the writes that it makes until `load` ends. */
export async function delaysDuring(
  client: Redis,
  port: number,
  stream: string,
  load: () => Promise<unknown>,
): Promise<number[]> {
  await client.xgroup("CREATE", stream, "bench", "$");
  const read = [
    "XREADGROUP",
    "GROUP",
    "bench",
    "one",
    "COUNT",
    "1000",
    "BLOCK",
    "0",
    "NOACK",
    "STREAMS",
    stream,
    ">",
  ];
  const request = Buffer.concat([encodeCommand(read), encodeCommand(["PING"])]);
  const readMs = new Map<number, number>();
  const socket = connect({ host: "127.0.0.1", port, noDelay: true }, () => socket.write(request));
  let tail = "";
  socket.on("data", (chunk) => {
    const text = tail + chunk.toString("latin1");
    for (let at = text.indexOf(PROBE); at >= 0; at = text.indexOf(PROBE, at + 1)) {
      const digits = text.slice(at + PROBE.length, at + PROBE.length + DIGITS);
      if (digits.length === DIGITS && !readMs.has(Number(digits)))
        readMs.set(Number(digits), performance.now());
    }
    tail = text.slice(-PROBE.length - DIGITS);
    if (text.endsWith(END)) socket.write(request);
  });
  await once(socket, "connect");
  const acknowledgedMs: number[] = [];
  const ended = load().then(() => true);
  while (!(await Promise.race([ended, sleep(PAUSE_MS, false)]))) {
    await client.set(PROBE + String(acknowledgedMs.length).padStart(DIGITS, "0"), "1");
    acknowledgedMs.push(performance.now());
  }
  for (
    const endMs = performance.now() + LONGEST_WAIT_MS;
    readMs.size < acknowledgedMs.length;
    await sleep(10)
  )
    if (performance.now() > endMs) throw new Error("The consumer has not got all entries.");
  socket.destroy();
  return acknowledgedMs.map((ms, probe) => readMs.get(probe)! - ms).sort((one, other) => one - other);
}
