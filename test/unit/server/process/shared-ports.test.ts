// The supervisor of several cores leaves a default port to an option that names its number.
import { DEFAULT_API_PORTS } from "../../../../src/base/config/index";
import { SharedPorts } from "../../../../src/server/process/cores/shared-ports";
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
