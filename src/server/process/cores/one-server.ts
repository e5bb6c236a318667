// Makes the cores look like one server: to probes and Prometheus, whom core 1 serves, and to Redis clients.
import type { Cores } from "../../../protocols/redis/index";
import type { ServerConfig } from "../../../base/config/index";
import type { SupervisorCalls } from "./calls";

export type AskCores = SupervisorCalls["askAll"];

export function coresForRedis({ core, redisPort }: ServerConfig, ask: AskCores): Cores {
  return {
    count: core!.server.cores,
    restarts: core!.restarts,
    processId: process.ppid,
    port: redisPort === "off" ? 0 : redisPort,
    // Each answer comes in a list, because undefined is an answer, too.
    ask: (question, done) =>
      void ask({ kind: "redis", ...question }).then((answers) =>
        done(
          answers.flatMap((each) => each ?? []),
          !answers.includes(undefined),
        ),
      ),
  };
}

export async function whyCoresAreNotReady(ask: AskCores): Promise<string | undefined> {
  const reasons = (await ask({ kind: "whyNotReady" })) as readonly (string | undefined | null)[];
  const at = reasons.findIndex((reason) => reason !== "" && reason !== null);
  return at < 0 ? undefined : `core ${at + 1}: ${reasons[at] ?? "it does not answer"}`;
}

/** One page for Prometheus. Each family stands once, and each series has the label `core`. */
export async function metricsOfCores(ask: AskCores): Promise<string> {
  const pages = (await ask({ kind: "metrics" })) as readonly (string | undefined | null)[];
  const families = new Map<string, Set<string>>();
  let family = new Set<string>();
  for (const [at, page] of pages.entries()) {
    const label = `core="${at + 1}"`;
    for (const line of (page ?? "").split("\n").filter((each) => each !== "")) {
      if (line.startsWith("# HELP ")) {
        family = families.get(line) ?? new Set();
        families.set(line, family);
      }
      family.add(
        line.startsWith("#")
          ? line
          : line.replace(/[{ ]/, (end) => (end === "{" ? `{${label},` : `{${label}} `)),
      );
    }
  }
  return [...families.values()].map((lines) => `${[...lines].join("\n")}\n`).join("\n");
}
