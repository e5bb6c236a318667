// Core 1 serves the metrics and the probes for all cores.
import type { SupervisorCalls } from "./calls";

export type AskCores = SupervisorCalls["askAll"];

export async function whyCoresAreNotReady(ask: AskCores): Promise<string | undefined> {
  const reasons = (await ask({ kind: "whyNotReady" })) as readonly (string | undefined)[];
  const at = reasons.findIndex((reason) => reason !== "");
  return at < 0 ? undefined : `core ${at + 1}: ${reasons[at] ?? "it does not answer"}`;
}

/** One page for Prometheus. Each family stands once, and each series has the label `core`. */
export async function metricsOfCores(ask: AskCores): Promise<string> {
  const pages = (await ask({ kind: "metrics" })) as readonly (string | undefined)[];
  const families = new Map<string, Set<string>>();
  let family = new Set<string>();
  for (const [at, page = ""] of pages.entries()) {
    const label = `core="${at + 1}"`;
    for (const line of page.split("\n").filter((each) => each !== "")) {
      if (line.startsWith("# HELP ")) families.set(line, (family = families.get(line) ?? new Set()));
      family.add(
        line.startsWith("#")
          ? line
          : line.replace(/[{ ]/, (end) => (end === "{" ? `{${label},` : `{${label}} `)),
      );
    }
  }
  return [...families.values()].map((lines) => `${[...lines].join("\n")}\n`).join("\n");
}
