// Tests the writer of the log with real file descriptors: a file, a full device and a closed descriptor.
import { execFileSync } from "node:child_process";
import { closeSync, constants, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { Socket } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LogWriter } from "../../../../src/base/observability/log-writer";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-log-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

function flushed(writer: LogWriter): Promise<void> {
  return new Promise((resolve) => writer.flush(resolve));
}

test("lines are written whole and in order", async () => {
  const path = join(directory, "log");
  const descriptor = openSync(path, "w");
  const writer = new LogWriter(descriptor);
  const lines = Array.from({ length: 5000 }, (_, number) => `{"number":${number},"text":"é"}\n`);
  for (const [number, line] of lines.entries()) {
    writer.write(line);
    if (number % 1000 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await flushed(writer);
  await flushed(writer);
  closeSync(descriptor);
  expect(readFileSync(path, "utf8")).toBe(lines.join(""));
});

test("lines beyond the buffer limit are dropped, and the log says how many", async () => {
  const path = join(directory, "log");
  const descriptor = openSync(path, "w");
  const writer = new LogWriter(descriptor, 10);
  writer.write("12345\n");
  for (let number = 0; number < 5; number++) writer.write("67890\n");
  await flushed(writer);
  closeSync(descriptor);
  expect(readFileSync(path, "utf8")).toBe(
    '12345\n67890\n{"level":"warn","dropped":4,"msg":"log lines were dropped"}\n',
  );
});

test("lines that cannot be written are discarded, and a flush still ends", async () => {
  const full = openSync("/dev/full", "w");
  for (const descriptor of [full, 1_000_000]) {
    const writer = new LogWriter(descriptor);
    for (let number = 0; number < 100; number++) writer.write("line\n");
    await flushed(writer);
    writer.write("last\n");
    writer.write("very last\n");
    writer.writeRest();
    await flushed(writer);
  }
  closeSync(full);
});

test("a full pipe delays the lines, and loses none", async () => {
  const path = join(directory, "pipe");
  execFileSync("mkfifo", [path]);
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const descriptor = openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
  const writer = new LogWriter(descriptor);
  const lines = Array.from({ length: 30_000 }, (_, number) => `${number}\n`).join("");
  writer.write(lines);
  await sleep(50);
  const read = text(new Socket({ fd, writable: false }));
  await flushed(writer);
  closeSync(descriptor);
  expect(await read).toBe(lines);
});
