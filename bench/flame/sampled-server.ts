// Profiles the JavaScript thread of a running node with V8's own profiler (sampler.ts). The profile shows elapsed time, so a call of
// the addon includes its wait for the disk.
import { existsSync, readFileSync, rmSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { asking, withNodeFlags } from "../servers/index";
import type { ServerProcess, ServerProgram } from "../servers/index";
import type { FoldedStacks } from "./stacks";

const WRITE_LIMIT_MS = 20_000;
const POLL_MS = 20;

export function withSampler(basalt: ServerProgram): ServerProgram {
  return withNodeFlags(basalt, "--require", join(__dirname, "sampler.js"));
}

/** The server must have been started `withSampler`. */
export async function sampled(server: ServerProcess, load: () => Promise<unknown>): Promise<FoldedStacks> {
  const file = join(server.dataDir, "../profile.json");
  process.kill(server.pid, "SIGUSR2");
  // The profiler's start stops the server for a moment.
  await asking(server.port, (node) => node.ask("PING"));
  await load();
  process.kill(server.pid, "SIGUSR2");
  const deadlineMs = performance.now() + WRITE_LIMIT_MS;
  while (!existsSync(file)) {
    server.assertRunning();
    if (performance.now() > deadlineMs)
      throw new BasaltError("PROFILE_FAILED", "The server wrote no profile.");
    await sleep(POLL_MS);
  }
  const profile = JSON.parse(readFileSync(file, "utf8")) as Profiler.Profile;
  rmSync(file);
  return foldV8Profile(profile);
}

/** Leaves out the time in which the thread was idle, and the profiler's own start and end. */
export function foldV8Profile({ nodes }: Pick<Profiler.Profile, "nodes">): FoldedStacks {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const folded = new Map<string, number>();
  const visit = (id: number, callers: readonly string[]): void => {
    const { callFrame, hitCount = 0, children = [] } = byId.get(id)!;
    const { functionName, url, lineNumber } = callFrame;
    if (functionName === "(idle)" || url.endsWith("/flame/sampler.js")) return;
    const file = url.replace(/^.*\/(?=node_modules\/)|^.*\/build\//, "");
    // V8 gives all functions of an addon the name of one of them.
    const native = functionName.startsWith("(") ? functionName : "(native code)";
    const name = url === "" ? native : `JS:${functionName || "(anonymous)"} ${file}:${lineNumber + 1}`;
    const frames = [...callers, name.replaceAll(";", ":")];
    const stack = frames.join(";");
    if (hitCount > 0) folded.set(stack, (folded.get(stack) ?? 0) + hitCount);
    for (const child of children) visit(child, frames);
  };
  for (const child of nodes[0]?.children ?? []) visit(child, []);
  return folded;
}
