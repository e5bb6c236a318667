// Servers with several cores, in one temporary directory.
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ReplyError } from "../../../src/formats/resp/index";
import { eventually } from "../cluster/deadlines";
import { BasaltProcess, ENTRY, temporaryDirectory } from "./basalt-process";
import type { BasaltOptions } from "./basalt-process";
import { RedisClient } from "./redis-client";

export const KEYS = Array.from({ length: 200 }, (_, at) => `key${at}`);

export interface StartedCore {
  readonly core: number;
  readonly pid: number;
  readonly redisPort: number;
}

export class CoreServers {
  private readonly directory = temporaryDirectory("cores");
  private readonly started: BasaltProcess[] = [];

  pathOf(name: string): string {
    return join(this.directory.path, name);
  }

  options(name: string, cores: number | "auto", ...flags: readonly (string | number)[]): BasaltOptions {
    return {
      directory: this.pathOf(name),
      flags: ["--cores", cores, "--memory", "256MiB", ...flags].map(String),
      metricsPort: "0",
      spawned: (server) => this.started.push(server),
    };
  }

  start(...given: Parameters<CoreServers["options"]>): Promise<BasaltProcess> {
    return BasaltProcess.start(this.options(...given));
  }

  async remove(): Promise<void> {
    await Promise.all(this.started.map(killWhole));
    this.directory.remove();
  }
}

/** The latest process of each core, in their order. */
export function coresOf({ output }: BasaltProcess): StartedCore[] {
  const cores: StartedCore[] = [];
  for (const line of output.match(/^.*"a core has started"\}$/gm) ?? []) {
    const started = JSON.parse(line) as StartedCore;
    cores[started.core - 1] = started;
  }
  return cores;
}

/** Kills only the supervisor, and waits until the cores have ended, too. */
export async function killWhole(server: BasaltProcess): Promise<void> {
  await server.kill();
  await until("a core outlives its supervisor", () => coresOf(server).every(({ pid }) => hasEnded(pid)));
}

/** In a container, nobody may collect an orphan's exit code. */
export function hasEnded(pid: number): boolean {
  try {
    return /State:\tZ.*Threads:\t1\n/s.test(readFileSync(`/proc/${pid}/status`, "utf8"));
  } catch {
    return true;
  }
}

export async function until(failure: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
  await eventually(90_000, failure, async () => (await isSo()) || undefined);
}

/** One command on a new connection. */
export async function send({ redisPort }: BasaltProcess, ...words: (string | number)[]): Promise<string> {
  const client = await RedisClient.connect(redisPort);
  const reply = await client.send(...words).finally(() => client.close());
  return reply instanceof ReplyError ? reply.message : String(reply);
}

export async function writeKeys(server: BasaltProcess): Promise<void> {
  await until(
    "the keys cannot be written",
    async () => (await send(server, "MSET", ...KEYS.flatMap((key) => [key, key]))) === "OK",
  );
}

export async function expectKeys(server: BasaltProcess): Promise<void> {
  let values = "";
  await until("a shard has no leader", async () => {
    values = await send(server, "MGET", ...KEYS);
    return !values.includes("TRYAGAIN");
  });
  expect(values).toBe(KEYS.join());
}

/** Runs a command of administration against the server, and resolves with its output. */
export function basalt({ ports }: BasaltProcess, ...words: readonly (string | number)[]): Promise<string> {
  const all = [ENTRY, ...words.map(String), "--address", `127.0.0.1:${ports["grpc"]}`];
  return new Promise(
    (resolve) => void execFile(process.execPath, all, (_, out, errors) => resolve(out + errors)),
  );
}

export async function isReady({ ports }: BasaltProcess): Promise<boolean> {
  return fetch(`http://127.0.0.1:${ports["routerMetrics"]}/ready`).then(
    ({ ok }) => ok,
    () => false,
  );
}
