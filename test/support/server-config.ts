// A server's configuration without flags, variables or a file.

import { serverOptions } from "../../src/base/config/index";
import type { ServerConfig } from "../../src/base/config/index";
import { resolveOptions } from "../../src/base/config/parsing/option-values";

/** The defaults with some values replaced. The values are not checked. */
export function serverConfigWith(values: Partial<ServerConfig> = {}): ServerConfig {
  const config = { ...(resolveOptions(serverOptions, []) as ServerConfig), ...values };
  if (values.advertiseHost === undefined) config.advertiseHost = config.host;
  return Object.freeze(config);
}
