// HSCAN. collections/element-scan.ts explains its pages.
import type { Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import { scanElements } from "../collections/element-scan";
import { HASH_TYPE } from "./hash-type";

function hscan(context: CommandContext): Steps {
  return scanElements(context, ValueType.hash, HASH_TYPE);
}

export const HASH_SCAN_COMMANDS: readonly CommandSpec[] = [
  {
    name: "hscan",
    arity: -3,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "slow"],
    tips: ["nondeterministic_output"],
    since: "2.8.0",
    group: "hash",
    function: { kind: "evaluated", run: hscan },
  },
];
