// Lets the commands that use a port for clients take `--address`, as all other commands do. The node at that address names the port.
import {
  badOption,
  environmentName,
  exportOptions,
  importOptions,
  tokenOptions,
} from "../../base/config/index";
import type { ValuesOf, clusterOptions } from "../../base/config/index";
import type { Invocation } from "../subcommand";

type Options = ValuesOf<typeof clusterOptions>;

const PORTS = {
  redis: { key: "server", option: exportOptions.server, name: "Redis" },
  dynamodb: { key: "endpoint", option: importOptions.endpoint, name: "DynamoDB" },
  manager: { key: "endpoint", option: tokenOptions.endpoint, name: "manager" },
} as const;

/** Returns the command's options. With --address, `server` or `endpoint` is the port of that node. */
export async function withPortOf<Given extends Options & { server?: string; endpoint?: string }>(
  { options, environment }: Invocation<Given>,
  port: keyof typeof PORTS,
): Promise<Given> {
  if (options.address === undefined) return options;
  const { key, option, name } = PORTS[port];
  const isDefault = "value" in option.default && options[key] === option.default.value;
  if (!isDefault && options[key] !== environment[environmentName(key)])
    throw badOption(`Give either --address or --${key}.`);
  const { EntranceClient } = await import("../../tools/admin-client/index.js");
  const { addressOf, endpointOf } = await import("../../cluster/control/index.js");
  const client = new EntranceClient(options);
  const { ports } = await client.entrance().finally(() => client.close());
  if (ports === undefined)
    throw badOption(
      `${options.address} does not name its ports, because it is no node of this release. Give --${key}.`,
    );
  const { host } = endpointOf(options.address);
  const { [port]: plain = 0, redisTls = 0 } = ports;
  if (port === "redis" && redisTls !== 0 && (plain === 0 || options.tlsCa !== undefined))
    return { ...options, server: `rediss://${addressOf(host, redisTls)}` };
  if (plain === 0)
    throw badOption(`The ${name} port of the node at ${options.address} is closed. See its --${port}-port.`);
  // An HTTP port with TLS says so, and the client then turns to it.
  return { ...options, [key]: `${port === "redis" ? "redis" : "http"}://${addressOf(host, plain)}` };
}
