// The number of I/O threads for Redis's clients. If there are any, the links between nodes get one more.
import { availableParallelism } from "node:os";
import type { ServerConfig } from "./server-config";

/** One JavaScript thread cannot keep more of them busy. */
const MOST_BY_DEFAULT = 3;

/** Without spare cores, the threads only add wake-ups. So the default is one for every two cores after the first two. */
export function ioThreadsOf(
  { ioThreads, socketLayer }: Pick<ServerConfig, "ioThreads" | "socketLayer">,
  cores = availableParallelism(),
): number {
  if (socketLayer === "net") return 0;
  return ioThreads ?? Math.max(0, Math.min(MOST_BY_DEFAULT, Math.floor(cores / 2) - 1));
}
