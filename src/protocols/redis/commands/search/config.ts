// FT.CONFIG has other names for the parameters of search, which CONFIG also reads and sets.

import { Glob } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { Flags, NO_KEYS, Tips, evaluated, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container } from "../introspection/containers";
import { mapOf, writeReply } from "../nested-replies";
import { configSet } from "../server/config-set";
import type { ConfigContext } from "../server/config-set";

const OPTIONS = ["DEFAULT_DIALECT", "TIMEOUT"];
const MAX_PATTERN_BYTES = 100;

function parameterOf(option: ByteString): ByteString {
  return `search-${option.toLowerCase().replaceAll("_", "-")}`;
}

function get({
  args,
  connection,
  reply,
  server,
}: ConfigContext & { connection: { protocol: number } }): void {
  const pattern = args.string(2).toUpperCase();
  const pairs = OPTIONS.filter(
    (option) => pattern.length <= MAX_PATTERN_BYTES && new Glob(pattern).matches(option),
  ).map((option) => [option, server.database.parameters.find(parameterOf(option))!.get()] as const);
  writeReply(reply, connection.protocol === 3 ? mapOf(pairs) : pairs);
}

export const FT_CONFIG: Row<Parameters<typeof get>[0]> = container("ft.config", [
  local("get", 3, ["noscript"], get, { categories: ["read", "search"] }),
  evaluated("set", 4, Flags.administration, NO_KEYS, configSet(parameterOf), {
    ...Tips.allNodes,
    categories: [],
  }),
]);
