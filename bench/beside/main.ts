// Measures how long commands affect other clients: the latency of a GET load while KEYS, DBSIZE, BITCOUNT, BITOP, a large MULTI or
// FLUSHALL runs on another connection. It also measures small changes within a long string.
//
// A separate thread sends the long command, with its bytes prepared in advance. So neither encoding the command nor
// receiving its reply delays the load.
import { once } from "node:events";
import { connect } from "node:net";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { Worker, isMainThread, parentPort, workerData } from "node:worker_threads";
import { encodeCommand } from "../../src/formats/resp/index";
import { quantile, table, usage } from "../harness/index";
import type { Cell, GivenOptions, Report, Rig } from "../harness/index";
import { asking } from "../servers/index";
import type { Questions } from "../servers/index";

const CLIENTS = 20;
/** The load runs at least this long beside a command. The command is repeated until then. */
const LEAST_MS = 3000;
const LOADED_KEYS = 100_000;
/** Number of changes of each kind within a long string. */
const CHANGES = 500;
const END = "the-end-of-a-reply";

export const SUMMARY =
  "Measures the latency of GET beside long commands, and small changes within a long string.";
export const WORDS = {
  placeholder: "[KEYS] [MEGABYTES]",
  meaning: "by default, 5000000 keys and a string of 500 MiB",
};
export const OPTIONS = {};

interface LongCommand {
  readonly name: string;
  readonly commands: readonly (readonly string[])[];
  readonly once?: boolean;
}

/** Sends encoded commands, which end with an ECHO of `END`, in one write and waits for that echo. */
async function send(port: number, bytes: Buffer): Promise<void> {
  const socket = connect({ port, host: "127.0.0.1", noDelay: true });
  let tail = "";
  await new Promise<void>((done, fail) => {
    socket.on("error", fail);
    socket.on("data", (part: Buffer) => {
      tail = (tail + part.subarray(-2 * END.length).toString("latin1")).slice(-2 * END.length);
      if (tail.includes(END)) done();
    });
    socket.write(bytes);
  });
  socket.destroy();
}

function encoded(commands: readonly (readonly string[])[]): Buffer {
  return Buffer.concat([...commands, ["ECHO", END]].map(encodeCommand));
}

/** A thread that runs one long command on request. */
class Elsewhere {
  private readonly worker: Worker;

  constructor(port: number, commands: readonly (readonly string[])[]) {
    this.worker = new Worker(__filename, { workerData: { port, bytes: encoded(commands) } });
  }

  /** Runs the command and returns how long it took, in milliseconds. */
  async run(): Promise<number> {
    this.worker.postMessage("run");
    const [ms] = (await once(this.worker, "message")) as [number];
    return ms;
  }

  async stop(): Promise<void> {
    await this.worker.terminate();
  }
}

/** A connection that sends one GET after another and appends each latency, in milliseconds, to `into`. */
class Asker {
  private readonly socket: Socket;
  private sentAt = 0;
  stopped = false;

  constructor(port: number, into: number[]) {
    this.socket = connect({ port, host: "127.0.0.1", noDelay: true });
    this.socket.once("connect", () => this.ask());
    this.socket.on("data", () => {
      into.push(performance.now() - this.sentAt);
      if (this.stopped) this.socket.destroy();
      else this.ask();
    });
  }

  private ask(): void {
    const key = `key:${Math.floor(Math.random() * LOADED_KEYS)}`;
    this.sentAt = performance.now();
    this.socket.write(encodeCommand(["GET", key]));
  }
}

async function measure(port: number, { name, commands, once }: LongCommand): Promise<Cell[]> {
  const latencies: number[] = [];
  const elsewhere = new Elsewhere(port, commands);
  const askers = Array.from({ length: CLIENTS }, () => new Asker(port, latencies));
  await sleep(500);
  latencies.length = 0;
  const begun = performance.now();
  let runs = 0;
  let commandMs = 0;
  do {
    if (commands.length > 0) {
      commandMs += await elsewhere.run();
      runs++;
    } else {
      await sleep(LEAST_MS);
    }
  } while (once !== true && performance.now() - begun < LEAST_MS);
  for (const asker of askers) asker.stopped = true;
  await elsewhere.stop();
  // Replies that are still on their way do not count.
  const percentiles = [0.5, 0.99, 0.999, 1].map((part) =>
    quantile(latencies.length > 0 ? latencies : [NaN], part),
  );
  const row = [name, runs, commandMs / runs, latencies.length, ...percentiles];
  await sleep(500);
  return row;
}

async function fill(port: number, keys: number, megabytes: number): Promise<void> {
  const value = "v".repeat(64);
  for (let from = 0; from < keys; from += 50_000) {
    const commands: string[][] = [];
    for (let at = from; at < Math.min(keys, from + 50_000); at += 500) {
      commands.push(["MSET", ...Array.from({ length: 500 }, (_, i) => [`key:${at + i}`, value]).flat()]);
    }
    await send(port, encoded(commands));
  }
  const part = "\x5a".repeat(1024 * 1024);
  for (let at = 0; at < megabytes; at++)
    await send(port, encoded([["SETRANGE", "bits", String(at * part.length), part]]));
}

export async function run({ words }: GivenOptions<never>, rig: Rig, report: Report): Promise<void> {
  const [keys = 5_000_000, megabytes = 500, ...surplus] = words.map(Number);
  if (surplus.length > 0 || ![keys, megabytes].every((each) => Number.isInteger(each) && each > 0))
    throw usage("KEYS and MEGABYTES must be whole numbers above 0.");
  const { port } = await rig.server();
  await fill(port, keys, megabytes);
  await sleep(5000);
  const sets = Array.from({ length: 10_000 }, (_, i) => ["SET", `multi:${i}`, "x".repeat(64)]);
  const list: readonly LongCommand[] = [
    { name: "nothing", commands: [] },
    { name: `KEYS * of ${keys} keys`, commands: [["KEYS", "*"]] },
    { name: `DBSIZE of ${keys} keys`, commands: [["DBSIZE"]] },
    { name: `BITCOUNT of ${megabytes} MiB`, commands: [["BITCOUNT", "bits"]] },
    { name: `BITOP NOT of ${megabytes} MiB`, commands: [["BITOP", "NOT", "other", "bits"]], once: true },
    { name: "MULTI of 10 000 SETs", commands: [["MULTI"], ...sets, ["EXEC"]] },
    { name: "SETBIT, one bit at a time, 10 000 of them", commands: bits(megabytes) },
    { name: `FLUSHALL of ${keys} keys`, commands: [["FLUSHALL"]], once: true },
  ];
  const rows: Cell[][] = [];
  for (const command of list) rows.push(await measure(port, command));
  report.add(`${CLIENTS} clients sent GETs while another one repeated a long command.`);
  report.add(
    table(["beside", "runs", "ms each", "GETs", "p50, ms", "p99, ms", "p99.9, ms", "highest, ms"], rows),
  );
  await fill(port, 0, megabytes);
  const changes = await asking(port, (questions) => withinLongString(questions, megabytes));
  report.add(table([`within a string of ${megabytes} MiB`, "p50, ms", "p99, ms", "bytes logged"], changes));
}

function bits(megabytes: number): string[][] {
  const count = megabytes * 1024 * 1024 * 8;
  return Array.from({ length: 10_000 }, (_, i) => ["SETBIT", "bits", String((i * 7_919_417) % count), "1"]);
}

/** Measures how long each kind of change within a long string takes, and how many bytes it logs. */
async function withinLongString(questions: Questions, megabytes: number): Promise<Cell[][]> {
  const loggedBytes = async (): Promise<number> =>
    Number(/batch_bytes_total:(\d+)/.exec((await questions.ask("INFO", "everything")) as string)?.[1]);
  const rows: Cell[][] = [];
  const bytes = megabytes * 1024 * 1024;
  const places = Array.from({ length: CHANGES }, (_, i) => (i * 7_919_417) % (bytes - 1000));
  const changes: readonly [string, (place: number) => string[]][] = [
    ["SETBIT", (place) => ["SETBIT", "bits", String(place * 8), "1"]],
    ["SETRANGE, 100 bytes", (place) => ["SETRANGE", "bits", String(place), "r".repeat(100)]],
    ["APPEND, 100 bytes", () => ["APPEND", "bits", "a".repeat(100)]],
    ["GETRANGE, 100 bytes", (place) => ["GETRANGE", "bits", String(place), String(place + 99)]],
    ["GETBIT", (place) => ["GETBIT", "bits", String(place * 8)]],
  ];
  for (const [name, change] of changes) {
    const before = await loggedBytes();
    const latencies: number[] = [];
    for (const place of places) {
      const begun = performance.now();
      await questions.ask(...change(place));
      latencies.push(performance.now() - begun);
    }
    const logged = (await loggedBytes()) - before;
    rows.push([name, quantile(latencies, 0.5), quantile(latencies, 0.99), logged / CHANGES]);
  }
  return rows;
}

if (!isMainThread) {
  const { port, bytes } = workerData as { port: number; bytes: Uint8Array };
  parentPort!.on("message", () => {
    const begun = performance.now();
    void send(port, Buffer.from(bytes)).then(() => parentPort!.postMessage(performance.now() - begun));
  });
}
