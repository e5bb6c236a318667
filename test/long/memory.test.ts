// The server's memory stays within `--memory` and the overhead that the manual names, and stops growing when the caches are full.
// A round has five million SETs over a million keys of 64 bytes. BASALT_MEMORY_SETS sets that number.
import { appendFileSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { SeededRandom } from "../../src/base/primitives/index";
import { BasaltProcess, temporaryDirectory } from "../support/processes/basalt-process";

const SETS = Number(process.env["BASALT_MEMORY_SETS"] ?? 5_000_000);
const KEYS = 1_000_000;
const BATCH = 4000;
const MIB = 2 ** 20;
const BUDGET_MIB = 128;
/** As in docs/configuration.md. */
const OVERHEAD_MIB = 150;
const ROUNDS = 4;
const REPLY_BYTES = "+OK\r\n".length;

/** `VmRSS` is the resident memory, and `VmHWM` its highest value so far. */
function statusBytes(pid: number, field: "VmRSS" | "VmHWM"): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(new RegExp(`${field}:\\s+(\\d+) kB`).exec(status)?.[1]) * 1024;
}

async function load(port: number, random: SeededRandom): Promise<void> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  let received = 0;
  let arrived = (): void => undefined;
  socket.on("data", (bytes: Buffer) => {
    received += bytes.length;
    arrived();
  });
  for (let sent = 0; sent < SETS; sent += BATCH) {
    const value = random.bytes(32).toString("hex");
    const commands = Array.from(
      { length: BATCH },
      () =>
        `*3\r\n$3\r\nSET\r\n$10\r\nkey${String(random.below(KEYS)).padStart(7, "0")}\r\n$64\r\n${value}\r\n`,
    );
    socket.write(commands.join(""));
    // Stays a few batches ahead of the replies.
    while (received < (sent - 8 * BATCH) * REPLY_BYTES)
      await new Promise<void>((resolve) => {
        arrived = resolve;
      });
  }
  while (received < SETS * REPLY_BYTES)
    await new Promise<void>((resolve) => {
      arrived = resolve;
    });
  socket.destroy();
}

test("memory stays within its budget and the overhead, and hardly grows once the caches are full", async () => {
  const random = new SeededRandom(Number(process.env["BASALT_TEST_SEED"] ?? 1));
  const directory = temporaryDirectory("memory");
  const flags = ["--memory", `${BUDGET_MIB}MiB`];
  const server = await BasaltProcess.start({ directory: directory.path, flags });
  try {
    const resident: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      await load(server.redisPort, random);
      // The allocator returns free pages within ten seconds.
      await sleep(10_000);
      resident.push(statusBytes(server.pid, "VmRSS"));
    }
    const peak = statusBytes(server.pid, "VmHWM");
    const shown = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`;
    const line = `memory: with --memory ${BUDGET_MIB}MiB, resident after each ${SETS} SETs over ${KEYS} keys of 64 B: ${resident.map(shown).join(", ")}; at most ${shown(peak)}`;
    process.stdout.write(`${line}\n`);
    const report = process.env["BASALT_LONG_REPORT"];
    if (report !== undefined) appendFileSync(report, `- ${line}\n`);
    expect(peak).toBeLessThan((BUDGET_MIB + OVERHEAD_MIB) * MIB);
    // Single figures vary with the garbage that waits for its collection.
    expect(Math.min(...resident.slice(-2))).toBeLessThan(Math.max(...resident.slice(0, 2)) * 1.1);
    expect((await server.stop()).code).toBe(0);
  } finally {
    await server.kill();
    directory.remove();
  }
});
