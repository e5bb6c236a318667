// The spans of a command that another node runs, or that waits.
import type { Span, Tracer } from "../../../../src/base/primitives/index";
import { OtlpTracer } from "../../../../src/server/process/traces/otlp-tracer";
import { createLogger } from "../../../../src/base/observability/index";
import { RedisCluster } from "../../protocols/redis/redis-cluster";
import { ELECTION_MS } from "../../raft/host/host-cluster";

/** Node 1 leads. `ends` says how each span has ended, by its path from the root. */
function tracedCluster() {
  const cluster = new RedisCluster();
  const ends: Record<string, string> = {};
  const spanOf = (path: string): Span => {
    ends[path] = "open";
    return {
      traceparent: path,
      child: (name) => spanOf(`${path}/${name}`),
      end: (failure = "ok") => {
        if (ends[path] === "open") ends[path] = failure;
      },
    };
  };
  cluster.lead(1);
  for (const { server, receiver } of cluster.nodes.values()) {
    const tracer: Tracer = {
      active: undefined,
      samples: () => true,
      begin: spanOf,
      join: (name, parent) => spanOf(`${parent}/${name}`),
    };
    for (const part of [server, receiver]) Object.assign(part, { tracer });
  }
  return { cluster, ends };
}

test("the trace of a forwarded write goes on at the leader", () => {
  const { cluster, ends } = tracedCluster();
  expect(cluster.connect(2).call("SET", "k", 1)).toBe("OK");
  expect(ends).toEqual({
    SET: "ok",
    "SET/forward": "ok",
    "SET/forward/serve": "ok",
    "SET/forward/serve/commit": "ok",
  });
});

test("a lost leadership fails the span of a commit, and a wait for a leader has a span", () => {
  const { cluster, ends } = tracedCluster();
  cluster.hosts.isolate(1);
  cluster.connect(1).send("SET", "k", 1);
  cluster.pass(4 * ELECTION_MS);
  expect(cluster.connect(1).call("GET", "k")).toMatch(/^(TRYAGAIN|CLUSTERDOWN)/);
  expect(ends).toMatchObject({ "SET/commit": "the leadership was lost", "GET/wait for leader": "ok" });
  expect(Object.values(ends)).not.toContain("open");
});

test("a span passes its trace on under an id of its own, and a failure to send the last spans is only logged", async () => {
  const logger = createLogger("silent");
  const [warn, err] = [jest.spyOn(logger, "warn"), new Error("no receiver")];
  // No span ends, so nothing is sent.
  const tracer = new OtlpTracer({
    endpoint: new URL("http://127.0.0.1:1"),
    oneIn: 0,
    nodeId: 1,
    version: "0",
    logger,
  });
  expect(tracer.join("serve", `00-${"a".repeat(32)}-${"b".repeat(16)}-01`)!.traceparent).toMatch(
    /^00-a{32}-(?!b{16})[0-9a-f]{16}-01$/,
  );
  jest.spyOn(tracer["provider"], "shutdown").mockRejectedValue(err);
  await tracer.stop();
  expect(warn.mock.calls).toEqual([[{ err }, "the last spans are lost"]]);
});
