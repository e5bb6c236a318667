// COMMAND GETKEYS and GETKEYSANDFLAGS: find the keys in a complete command, using the positions in the command table.
import type { Steps } from "../../../../database/kv/index";
import type { CommandSpec, ContextWith } from "../../table/context";
import { keyPositions } from "../../table/command-keys";
import { usedKeys } from "../../table/key-access";
import { ERR_INVALID_ARGUMENTS, ERR_INVALID_COMMAND, ERR_INVALID_KEYS, ERR_NO_KEYS } from "../../errors";
import { atOnceIfFew, eachInSteps } from "../many-arguments";
import { wordSet, writeReply } from "../nested-replies";

export type TableContext = ContextWith<never, "documentation" | "table">;

/** The position of the complete command among the arguments. */
const COMMAND_AT = 2;

/** COMMAND GETKEYS command [argument …]. */
export function getkeys(context: TableContext): void {
  const found = keysOf(context);
  if (found === undefined) return;
  const { args, reply } = context;
  reply.array(found.places.length);
  for (const at of found.places) reply.bulkFrom(args.buffer, args.start(at), args.end(at));
}

/** COMMAND GETKEYSANDFLAGS command [argument …]: each key, with the flags that say how the command uses it. */
export function getkeysandflags(context: TableContext): void | Steps {
  const found = keysOf(context);
  if (found === undefined) return;
  const { args, reply } = context;
  reply.array(found.places.length);
  const steps = eachInSteps(usedKeys(found.spec, args, COMMAND_AT), ({ at, access }) =>
    writeReply(reply, [() => reply.bulkFrom(args.buffer, args.start(at), args.end(at)), wordSet(access)]),
  );
  return atOnceIfFew(args.count, steps);
}

interface FoundKeys {
  readonly spec: CommandSpec;
  /** Positions among the arguments of COMMAND. */
  readonly places: readonly number[];
}

/** Returns undefined after replying with an error. */
function keysOf({ args, reply, server }: TableContext): FoundKeys | undefined {
  const spec = server.table.resolve(args, COMMAND_AT)?.spec;
  const refuse = (error: string): undefined => reply.error(error) as undefined;
  if (spec === undefined) return refuse(ERR_INVALID_COMMAND);
  const hasKeys = spec.keys[0] !== 0 || spec.findKeys !== undefined || spec.keyCountAt !== undefined;
  if (!hasKeys) return refuse(ERR_NO_KEYS);
  const wordCount = args.count - COMMAND_AT;
  const { arity } = spec;
  if (arity >= 0 ? wordCount !== arity : wordCount < -arity) return refuse(ERR_INVALID_ARGUMENTS);
  const places = keyPositions(spec, args, COMMAND_AT);
  const mayHaveNone = spec.flags.includes("no_mandatory_keys");
  if (places.length === 0 && !mayHaveNone)
    return refuse(spec.keyCountAt === undefined ? ERR_NO_KEYS : ERR_INVALID_KEYS);
  return { spec, places };
}
