// Tests the HTTP endpoints of the metrics server over a real socket.
import { connect, createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { Metrics, createLogger } from "../../../../../src/base/observability/index";
import { startMetricsServer } from "../../../../../src/server/process/metrics/metrics-server";
import type { MetricsServer } from "../../../../../src/server/process/metrics/metrics-server";
import { eventually } from "../../../cluster/peers/linked-node";

const pages = { "/routes": () => ({ version: 1 }) };
const plain = {
  host: "127.0.0.1",
  metricsTls: "optional",
  certificates: undefined,
  logger: createLogger("silent"),
} as const;
let server: MetricsServer;
let unhealthy: string | undefined;
let notReady: string | undefined;

beforeEach(async () => {
  unhealthy = undefined;
  notReady = undefined;
  const metrics = new Metrics();
  metrics.add("basalt_", { one: ["One.", () => 1] });
  const probes = { whyUnhealthy: () => unhealthy, whyNotReady: () => notReady };
  server = await startMetricsServer({ ...plain, port: 0, metrics, probes, pages });
});
afterEach(() => server.close());

async function ask(
  path: string,
  method = "GET",
): Promise<{ status: number; type: string | null; body: string }> {
  const response = await fetch(`http://127.0.0.1:${server.port}${path}`, { method });
  return { status: response.status, type: response.headers.get("content-type"), body: await response.text() };
}

test("/metrics answers in Prometheus's text format", async () => {
  expect(await ask("/metrics")).toEqual({
    status: 200,
    type: "text/plain; version=0.0.4; charset=utf-8",
    body: "# HELP basalt_one One.\n# TYPE basalt_one gauge\nbasalt_one 1\n",
  });
});

test("/health and /ready answer 503 with the reason when a probe fails", async () => {
  const ok = { status: 200, type: "application/json", body: '{"status":"ok"}\n' };
  expect(await ask("/health")).toEqual(ok);
  expect(await ask("/ready?verbose")).toEqual(ok);
  notReady = "not the leader";
  expect(await ask("/health")).toEqual(ok);
  const body = '{"status":"unavailable","reason":"not the leader"}\n';
  expect(await ask("/ready")).toEqual({ status: 503, type: "application/json", body });
  unhealthy = "the disk failed";
  expect((await ask("/health")).status).toBe(503);
  expect((await ask("/ready")).body).toContain("the disk failed");
});

test("further pages are JSON", async () => {
  expect(await ask("/routes?x")).toEqual({ status: 200, type: "application/json", body: '{"version":1}\n' });
  expect((await ask("/toString")).body).toBe(
    "not found; this server has /metrics, /health, /routes and /ready\n",
  );
});

test("unknown paths and methods other than GET and HEAD are refused", async () => {
  expect((await ask("/")).status).toBe(404);
  expect((await ask("/metrics", "POST")).status).toBe(405);
  expect(await ask("/metrics", "HEAD")).toMatchObject({ status: 200, body: "" });
});

test("a metrics port that is in use is refused with a sentence that names the option", async () => {
  const holder = createServer().listen(0, "127.0.0.1");
  await new Promise((resolve) => holder.once("listening", resolve));
  const { port } = holder.address() as AddressInfo;
  const probes = { whyUnhealthy: () => undefined, whyNotReady: () => undefined };
  await expect(
    startMetricsServer({ ...plain, port, metrics: new Metrics(), probes, pages }),
  ).rejects.toMatchObject({
    code: "PORT_UNAVAILABLE",
    message: `The metrics port ${port} on 127.0.0.1 is in use. Choose another one with --router-metrics-port, or set that option to off.`,
  });
  await new Promise((resolve) => holder.close(resolve));
});

test("close ends idle keep-alive connections", async () => {
  await ask("/health");
  await server.close();
  await expect(ask("/health")).rejects.toThrow();
});

test("idle connections are limited, and do not keep a health check out", async () => {
  const sockets = Array.from({ length: 100 }, () =>
    connect(server.port, "127.0.0.1")
      .on("error", () => undefined)
      .resume(),
  );
  await eventually(() => sockets.filter(({ closed }) => !closed).length === 64);
  expect((await ask("/health")).status).toBe(200);
});

test("a client that sends many requests at once is disconnected", async () => {
  const socket = connect(server.port, "127.0.0.1").on("error", () => undefined);
  socket.resume().write("GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n".repeat(1000));
  await eventually(() => socket.closed);
  expect(socket.bytesRead).toBeLessThan(2000);
});

test("a page that fails answers 500, and the server goes on", async () => {
  jest.spyOn(pages, "/routes").mockImplementationOnce(() => {
    throw new Error("no catalog");
  });
  expect(await ask("/routes")).toMatchObject({ status: 500, body: "no catalog\n" });
  expect((await ask("/routes")).status).toBe(200);
});
