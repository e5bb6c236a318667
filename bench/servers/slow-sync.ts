// Starts a server with slow-sync.c, so that each of its syncs takes a millisecond longer.
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { ServerKind } from "./server-kinds";

/** This file is compiled to build/bench/servers/slow-sync.js. */
const SOURCE = join(__dirname, "../../../bench/servers/slow-sync.c");

export function withSlowSyncs(kind: ServerKind): ServerKind {
  const args = (port: number, dataDir: string): string[] => {
    const library = join(dataDir, "../slow-sync.so");
    execFileSync("cc", ["-O2", "-shared", "-fPIC", "-o", library, SOURCE, "-ldl"]);
    // scripts/node adds Basalt's allocator only if nothing else is preloaded.
    const allocator = kind.name.startsWith("basalt")
      ? execFileSync(kind.program, ["-p", 'process.env.LD_PRELOAD ?? ""'], { encoding: "utf8" }).trim()
      : "";
    return [`LD_PRELOAD=${allocator} ${library}`, kind.program, ...kind.args(port, dataDir)];
  };
  return { ...kind, program: "env", args };
}
