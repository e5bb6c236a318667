// The supervisor of several cores leaves a default port to an option that names its number.
import { DEFAULT_API_PORTS } from "../../../../src/base/config/index";
import { SharedPorts } from "../../../../src/server/process/cores/shared-ports";
import { ApiPorts } from "../../../../src/server/process/api-ports/api-ports";
import { ApiPort, STRANGER_LIMITS } from "../../../../src/protocols/listeners/index";
import { serverConfigWith } from "../../../support/server-config";

const PORT = DEFAULT_API_PORTS.kvPort;

test.each([{ grpcPort: PORT }, { cluster: new Map([[1, `127.0.0.1:${PORT}`]]) }])(
  "the kv port stays closed with %p",
  async (given) => {
    const warn = jest.fn();
    const ports = new SharedPorts(() => [], { warn } as never);
    const closed = { redisPort: "off", dynamodbPort: "off", routerPort: "off" } as const;
    const config = await ports
      .listen({ ...serverConfigWith(given), ...closed, kvPort: undefined })
      .finally(() => ports.close());
    expect([config.kvPort, warn.mock.calls]).toEqual([
      "off",
      [[expect.stringContaining(`Another option has its default, ${PORT}.`)]],
    ]);
  },
);

test("a connection that cannot be accepted is logged, on a shared port and on that of an API", async () => {
  const [logger, err] = [{ warn: jest.fn() }, new Error("no buffer space")];
  const shared = new SharedPorts(() => [], logger as never);
  await shared.listen(
    serverConfigWith({ redisPort: 0, kvPort: "off", dynamodbPort: "off", routerPort: "off" }),
  );
  const own = new ApiPort({ logger, limits: STRANGER_LIMITS } as never);
  await own.listen("127.0.0.1", 0);
  for (const server of [...shared["servers"], own.server]) server.emit("error", err);
  shared.close();
  await own.close();
  expect(logger.warn.mock.calls).toEqual(Array(2).fill([{ err }, "a connection could not be accepted"]));
});

test.each([
  [`other:${DEFAULT_API_PORTS.managerMetricsPort}`, "other", "A member of --cluster uses its default"],
  ["own:2", "other", "Another node on this host"],
  ["other:2", "own", "Another node on this host"],
  ["other:2", "other", undefined],
])(
  "the manager's default port for metrics, with a founder at %s and a later node on %s: %s",
  async (address, host, warning) => {
    const listen = jest.spyOn(ApiPort.prototype, "listen").mockResolvedValue(1);
    const closed = {
      kvPort: "off",
      dynamodbPort: "off",
      routerPort: "off",
      managerPort: "off",
      adminPort: "off",
    } as const;
    const config = {
      ...serverConfigWith({
        ...closed,
        cluster: new Map([
          [1, "own:1"],
          [2, address],
        ]),
      }),
      managerMetricsPort: undefined,
    };
    const node = {
      operations: {},
      database: { access: {} },
      access: { audit: {} },
      cluster: { view: { members: [{ id: 3, host }] } },
    };
    const warn = jest.fn();
    const ports = new ApiPorts(node as never, { config, logger: { warn } } as never);
    expect([await ports.listen(), warn.mock.calls]).toEqual(
      warning === undefined ? [{ managerMetrics: 1 }, []] : [{}, [[expect.stringContaining(warning)]]],
    );
    listen.mockRestore();
    await ports.close();
  },
);
