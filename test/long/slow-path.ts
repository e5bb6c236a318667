// Makes one path of a server slower by a millisecond, and no other. Load it with `node --require`, and name the path in SLOW_PATH.
// This file contains no test.
import { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Http2Stream } from "node:http2";
import { Router } from "../../src/protocols/redis/path/routing/router";
import { AddonWires } from "../../src/cluster/peers/transport/addon-wires";

const DELAY_MS = 1;

function portAfter(flag: string): number {
  return Number(process.argv[process.argv.indexOf(flag) + 1]);
}

/** Blocks the thread before each call of a method, if `isSlow` accepts the object. */
function slow<T extends object>(prototype: T, method: keyof T, isSlow: (object: T) => boolean): void {
  const original = prototype[method] as (...args: unknown[]) => unknown;
  Reflect.set(prototype, method, function (this: T, ...args: unknown[]): unknown {
    const untilMs = isSlow(this) ? performance.now() + DELAY_MS : 0;
    while (performance.now() < untilMs);
    return original.apply(this, args);
  });
}

/** Undefined unless the stream belongs to a TCP connection. */
function localPortOf(stream: Duplex): number | undefined {
  return (stream instanceof Socket ? stream : (stream as Partial<Http2Stream>).session?.socket)?.localPort;
}

function slowWrites(isSlow: (localPort: number) => boolean): void {
  for (const method of ["write", "end"] as const) {
    slow(Duplex.prototype, method, (stream) => {
      const port = localPortOf(stream);
      return port !== undefined && isSlow(port);
    });
  }
}

/** Peers hand their connections to the addon once they have greeted each other. */
function slowPeers(): void {
  const takeOver = Reflect.get(AddonWires.prototype, "takeOver");
  AddonWires.prototype.takeOver = function (socket) {
    const wire = takeOver.call(this, socket);
    if (wire !== undefined) slow(wire, "write", () => true);
    return wire;
  };
}

const FLAGS = new Map([
  ["dynamodb", "--dynamodb-port"],
  ["grpc", "--kv-port"],
  ["http", "--router-port"],
]);
const path = process.env["SLOW_PATH"] ?? "";
const flag = FLAGS.get(path);

if (flag !== undefined) slowWrites((port) => port === portAfter(flag));
else if (path === "redis") slow(Router.prototype, "run", () => true);
else if (path === "cluster") slowPeers();
else throw new Error(`SLOW_PATH names no path: ${path}`);
