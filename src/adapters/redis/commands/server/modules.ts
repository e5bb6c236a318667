// MODULE. Basalt has no modules, but graphical tools ask for their list when they connect.
import { Tips, local } from "../../table/rows";
import type { Row } from "../../table/rows";
import { container, unknownTo } from "../introspection/containers";
import type { DataContext } from "../../table/data-context";

const REASON = "Basalt cannot load the modules of Redis";

export const MODULE: Row<DataContext> = container(
  "module",
  [local("list", 2, ["admin", "noscript"], ({ reply }) => reply.array(0), Tips.unordered)],
  local("module", -2, [], unknownTo("module", { load: REASON, loadex: REASON, unload: REASON })),
);
