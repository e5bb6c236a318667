// Variants of a server with further flags or ports.
import type { ServerProgram } from "./server-kinds";
import { freePort } from "./server-process";

export function withFlags<Program extends ServerProgram>(
  server: Program,
  ...flags: readonly (string | number)[]
): Program {
  return { ...server, args: (port, dataDir) => [...server.args(port, dataDir), ...flags.map(String)] };
}

/** These flags are for Node itself. */
export function withNodeFlags<Program extends ServerProgram>(
  server: Program,
  ...flags: readonly string[]
): Program {
  return { ...server, args: (port, dataDir) => [...flags, ...server.args(port, dataDir)] };
}

/** Opens a port of Basalt. The name of `--kv-port` is `kv`. */
export function withPort<Program extends ServerProgram>(node: Program, name: string, port: number): Program {
  const args = (redisPort: number, dataDir: string): string[] => {
    const words = node.args(redisPort, dataDir);
    const at = words.indexOf(`--${name}-port`);
    return at < 0 ? [...words, `--${name}-port`, String(port)] : words.with(at + 1, String(port));
  };
  return { ...node, args };
}

export async function withFreePorts<Program extends ServerProgram>(
  node: Program,
  names: readonly string[],
): Promise<Program> {
  let opened = node;
  for (const name of names) opened = withPort(opened, name, await freePort());
  return opened;
}

/** The port of that name of a running node. */
export function portOf({ command }: { readonly command: readonly string[] }, name: string): number {
  return Number(command[command.indexOf(`--${name}-port`) + 1]);
}
