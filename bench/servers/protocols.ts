// A node of Basalt that serves all protocols, and its ports.
import { portOf } from "./flags";
import type { ServerProcess } from "./server-process";

export const PROTOCOLS = ["redis", "dynamodb", "grpc", "http"] as const;
export type Protocol = (typeof PROTOCOLS)[number];
export type ProtocolPorts = Readonly<Record<Protocol, number>>;

export const PROTOCOL_TITLES = { redis: "Redis", dynamodb: "DynamoDB", grpc: "gRPC", http: "HTTP" } as const;

/** The ports that such a node must open. */
export const PROTOCOL_PORTS = ["dynamodb", "kv", "router"];

export function portsOf(node: ServerProcess): ProtocolPorts {
  return {
    redis: node.port,
    dynamodb: portOf(node, "dynamodb"),
    grpc: portOf(node, "kv"),
    http: portOf(node, "router"),
  };
}
