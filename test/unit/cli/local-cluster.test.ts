// `basalt cluster` before its nodes run.
import { once } from "node:events";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DEFAULT_API_PORTS } from "../../../src/base/config/index";
import { LOCAL_CLUSTER } from "../../../src/cli/local-cluster";
import { temporaryDirectory } from "../../support/processes/basalt-process";
import { runnerOf } from "./runner";

test("a default port that is taken stays closed, and a node whose process cannot start is named", async () => {
  const directory = temporaryDirectory("local-cluster");
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const [{ kvPort }, { execPath }] = [DEFAULT_API_PORTS, process];
  Object.assign(DEFAULT_API_PORTS, { kvPort: port });
  process.execPath = join(directory.path, "absent");
  const closed = ["dynamodb", "router", "manager", "manager-metrics"].map((name) => `--${name}-port=off`);
  const words = [
    ...closed,
    "--nodes=1",
    "--redis-port=1",
    "--grpc-port=2",
    "--memory=1GiB",
    `--data-dir=${directory.path}`,
  ];
  const complain = jest.fn();
  const code = await runnerOf("cluster", LOCAL_CLUSTER)(words, {
    environment: {},
    print: jest.fn(),
    complain,
  }).finally(() => {
    Object.assign(DEFAULT_API_PORTS, { kvPort });
    process.execPath = execPath;
  });
  await once(server.close(), "close");
  directory.remove();
  expect(complain.mock.calls).toEqual([
    [expect.stringContaining(`because ${port} is taken. Use --kv-port.`)],
    [expect.stringMatching(/^Node 1 cannot start: .*ENOENT/)],
    [expect.stringContaining("the other nodes stop")],
  ]);
  expect(code).toBe(1);
});
