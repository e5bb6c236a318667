// Free ports for nodes that must know each other's ports before they start.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import type { AddressInfo, Server } from "node:net";

/** Linux hands out ports from 32,768 on, so the connections of other tests cannot take these meanwhile. */
const PORTS = [12_000, 32_768] as const;

function listening(): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer().once("error", (error: NodeJS.ErrnoException) =>
      error.code === "EADDRINUSE" ? resolve(listening()) : reject(error),
    );
    server.listen(randomInt(...PORTS), "127.0.0.1", () => resolve(server));
  });
}

/** Returns ports that are free now. */
export async function freePorts(count: number): Promise<number[]> {
  const servers = await Promise.all(Array.from({ length: count }, listening));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return ports;
}
