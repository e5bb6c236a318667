// `basalt router`: reads its options, and shows its help.
import { BasaltError } from "../base/index";
import { loadOptions, optionsHelp, routerOptions } from "../config/index";
import type { RouterConfig } from "../config/index";
import { ExitCode } from "./serve";

export interface RouterCommandLine {
  readonly environment: NodeJS.ProcessEnv;
  print(text: string): void;
  complain(sentence: string): void;
  /** Runs the router until it stops, and returns the exit code. */
  route(config: RouterConfig): Promise<number>;
}

export async function runRouter(flags: readonly string[], line: RouterCommandLine): Promise<number> {
  let config: RouterConfig | "help";
  try {
    config = loadOptions(routerOptions, flags, line, "router");
  } catch (error) {
    if (!(error instanceof BasaltError)) throw error;
    line.complain(error.message);
    return ExitCode.cannotStart;
  }
  if (config !== "help") return line.route(config);
  line.print(`Usage: basalt router --cluster HOST:PORT,… [OPTIONS]

Serves the router's HTTP API without any data of its own, and sends each request straight to the right node. Any number
of routers can run. It stops on SIGTERM or Ctrl-C, and has the exit codes of serve.

Options:
${optionsHelp(routerOptions)}`);
  return ExitCode.stopped;
}
