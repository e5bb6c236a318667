// Runs one subcommand of `basalt` in the test's process.
import { serveCommand } from "../../../src/cli/command-line";
import { Program } from "../../../src/cli/program";
import type { Subcommand, Terminal } from "../../../src/cli/subcommand";
import type { ServerConfig } from "../../../src/base/config/index";

export type Runner = (words: readonly string[], terminal: Terminal) => Promise<number>;

export function runnerOf(name: string, definition: Subcommand): Runner {
  return (words, terminal) => {
    const program = new Program([name, ...words], terminal);
    program.list(name, "", () => definition);
    return program.run();
  };
}

/** The configuration that `basalt serve FLAGS` would start with. Throws its refusal. */
export function configOf(flags: readonly string[], environment: NodeJS.ProcessEnv = {}): ServerConfig {
  const served: ServerConfig[] = [];
  const unexpected = (text: string): never => {
    throw new Error(`serve has said: ${text}`);
  };
  const program = new Program(["serve", ...flags], { environment, print: unexpected, complain: unexpected });
  const command = program.root.command("serve");
  program.define(command, serveCommand({ serve: (config) => Promise.resolve(served.push(config)) }));
  command.parse(flags, { from: "user" });
  return served[0]!;
}
