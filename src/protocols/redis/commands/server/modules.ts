// MODULE. Basalt loads no modules, but it has the commands of some. Clients look for their names before they use these commands.
import { Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container, unknownTo } from "../introspection/containers";
import type { DataContext } from "../../table/data-context";
import { writeReply } from "../nested-replies";
import { MODULE_TYPES } from "../types/value-types";

/** The version of each module whose commands Basalt has. Search has no type of value. */
const VERSIONS = new Map(MODULE_TYPES.map(({ module }) => [module.name, module.version])).set(
  "search",
  21020,
);
const MODULES = Array.from(VERSIONS, ([name, ver]) => ({ name, ver }));

/** For MODULE LIST and HELLO. */
export const MODULE_LIST = MODULES.map((module) => ({ ...module, path: "", args: [] }));

/** The section Modules of INFO. */
export function moduleLines(): readonly string[] {
  return MODULES.map(
    ({ name, ver }) => `module:name=${name},ver=${ver},api=1,filters=0,usedby=[],using=[],options=[]`,
  );
}

const REASON = "Basalt cannot load the modules of Redis";

export const MODULE: Row<DataContext> = container(
  "module",
  [local("list", 2, ["admin", "noscript"], ({ reply }) => writeReply(reply, MODULE_LIST), Tips.unordered)],
  local("module", -2, [], unknownTo("module", { load: REASON, loadex: REASON, unload: REASON })),
);
