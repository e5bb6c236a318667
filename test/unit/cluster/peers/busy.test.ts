// The watchdog's signs, between nodes that share this thread. A sign that is sent while the thread is blocked arrives afterwards.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, Metadata, credentials, status as Status } from "@grpc/grpc-js";
import { readTlsFiles } from "../../../../src/base/config/index";
import {
  CLIENT_OPTIONS,
  PEER_SERVICE,
  passBytes,
} from "../../../../src/cluster/peers/transport/peer-service";
import { Watchdog } from "../../../../src/cluster/peers/busy/watchdog";
import { EventLoopScheduler } from "../../../../src/server/process/event-loop";
import { startPair, stopNodes } from "./linked-node";

const pem = (name: string): string => join(__dirname, `../../../../../test/support/certificates/${name}.pem`);
const TLS = readTlsFiles(
  { tlsCert: pem("node"), tlsKey: pem("node-key"), tlsCa: pem("authority") },
  Date.UTC(2027, 0),
);

afterEach(stopNodes);

function block(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

test("busy nodes send signs in both directions, also with TLS", async () => {
  const pairs = [await startPair({ secret: "open sesame" }), await startPair({ tls: TLS })];
  for (const [one, two] of pairs) one.links.setAddress(2, two.address);
  while (pairs.flat().some(({ arrivals }) => arrivals.busy.length === 0)) {
    block(200);
    await sleep(20);
  }
  for (const pair of pairs)
    expect(pair.map(({ arrivals }) => [...new Set(arrivals.busy)])).toEqual([[2], [1]]);
});

test("a sign counts only from a connected node of the cluster that knows the secret", async () => {
  const [one] = await startPair({ secret: "open sesame" });
  const client = new Client(one.address, credentials.createInsecure(), CLIENT_OPTIONS);
  const call = (secret: string, cluster: string, node: string): Promise<Status> => {
    const metadata = new Metadata();
    for (const [name, value] of Object.entries({ secret, cluster, node }))
      metadata.set(`basalt-${name}`, value);
    return new Promise((resolve) => {
      client.makeUnaryRequest(
        PEER_SERVICE.busy.path,
        passBytes,
        passBytes,
        Buffer.alloc(0),
        metadata,
        (error) => resolve(error?.code ?? Status.OK),
      );
    });
  };
  expect(await call("wrong", "cluster-1", "2")).toBe(Status.PERMISSION_DENIED);
  expect(await call("open sesame", "cluster-2", "2")).toBe(Status.PERMISSION_DENIED);
  for (const node of ["3", "two", "2"]) expect(await call("open sesame", "cluster-1", node)).toBe(Status.OK);
  client.close();
  expect(one.arrivals.busy).toEqual([2]);
});

test("a watchdog whose thread fails says so, and the node goes on", async () => {
  const warn = jest.fn();
  const routes = () => ({ targets: [{ address: "", headers: {} }], tls: undefined });
  const watchdog = new Watchdog({ routes, logger: { warn } as never, scheduler: new EventLoopScheduler() });
  watchdog["poll"]();
  watchdog["thread"]!.emit("error", new Error("no memory"));
  await watchdog.close();
  expect(warn).toHaveBeenCalledWith(
    { problem: "no memory" },
    expect.stringContaining("the watchdog has failed"),
  );
});

test("the watchdog says once that the main thread is blocked", async () => {
  // The beat was due a minute ago. The main thread waits for the end of its input.
  const script = `
    const workerData = new BigInt64Array(new SharedArrayBuffer(8)).fill(process.hrtime.bigint() / 1000000n - 60000n);
    new worker_threads.Worker(process.argv[1], { workerData, execArgv: [] });
    process.stdin.resume().on("end", () => process.exit());`;
  const child = spawn(process.execPath, [
    "-e",
    script,
    require.resolve("../../../../src/cluster/peers/busy/watchdog-thread"),
  ]);
  await once(child.stderr, "readable");
  await sleep(200);
  child.stdin.end();
  expect(await text(child.stderr)).toMatch(
    /^Basalt's main thread has been blocked for \d\d seconds. Check this node's disk.\n$/,
  );
});
