// A node of Basalt that serves all protocols, and its ports.
import type { ServerProgram } from "./server-kinds";
import { freePort } from "./server-process";

export const PROTOCOLS = ["redis", "dynamodb", "grpc", "http"] as const;
export type Protocol = (typeof PROTOCOLS)[number];
export type ProtocolPorts = Readonly<Record<Protocol, number>>;

export const PROTOCOL_TITLES = { redis: "Redis", dynamodb: "DynamoDB", grpc: "gRPC", http: "HTTP" } as const;

const FLAGS = { dynamodb: "--dynamodb-port", grpc: "--kv-port", http: "--router-port" } as const;

export async function withAllProtocols<Program extends ServerProgram>(node: Program): Promise<Program> {
  const ports = new Map<string, number>();
  for (const flag of Object.values(FLAGS)) ports.set(flag, await freePort());
  const args = (redisPort: number, dataDir: string): string[] => {
    const words = node.args(redisPort, dataDir);
    for (const [flag, port] of ports) {
      if (words.includes(flag)) words.splice(words.indexOf(flag), 2);
      words.push(flag, String(port));
    }
    return words;
  };
  return { ...node, args };
}

/** The ports of a running node whose program comes from `withAllProtocols`. */
export function portsOf({
  port,
  command,
}: {
  readonly port: number;
  readonly command: readonly string[];
}): ProtocolPorts {
  const after = (flag: string): number => Number(command[command.indexOf(flag) + 1]);
  return { redis: port, dynamodb: after(FLAGS.dynamodb), grpc: after(FLAGS.grpc), http: after(FLAGS.http) };
}
