// How a command uses each of its keys, in the terms of COMMAND INFO's key specifications. COMMAND GETKEYSANDFLAGS shows it,
// and the rights of users depend on it.
import type { Arguments } from "../../../formats/resp/index";
import { keyPositions, positionsAt } from "./command-keys";
import type { CommandSpec } from "./command";

export interface UsedKey {
  /** The position among the arguments. */
  readonly at: number;
  readonly access: readonly string[];
}

const NOTHING: readonly string[] = [];

/** The keys in `args`, where the command's name is at `nameAt`. */
export function usedKeys(spec: CommandSpec, args: Arguments, nameAt = 0): readonly UsedKey[] {
  const byPosition = new Map<number, readonly string[]>();
  for (const { keys, access } of spec.keySpecifications ?? []) {
    for (const at of positionsAt(keys, args, nameAt)) if (!byPosition.has(at)) byPosition.set(at, access);
  }
  const common = accessOf(spec, args, nameAt);
  return keyPositions(spec, args, nameAt).map((at) => ({ at, access: byPosition.get(at) ?? common }));
}

/** If the access depends on the command's options, the given options decide. */
function accessOf({ name, keyAccess = NOTHING }: CommandSpec, args: Arguments, nameAt: number) {
  if (!keyAccess.includes("variable_flags")) return keyAccess;
  const given = (word: string, from: number): boolean => {
    for (let at = nameAt + from; at < args.count; at++) if (args.isWord(at, word)) return true;
    return false;
  };
  if (name === "set") return given("GET", 3) ? ["RW", "access", "update"] : ["OW", "update"];
  if (name === "delex") return [args.count > nameAt + 2 ? "RW" : "RM", "delete"];
  if (name !== "bitfield") return keyAccess;
  const writes = given("SET", 2) || given("INCRBY", 2);
  return writes ? ["RW", "access", "update"] : ["RO", "access"];
}
