// SMEMBERS and SSCAN, which return all members of a set. collections/element-scan.ts explains the pages of SSCAN.
import { notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import type { StoredValue } from "../collections/collection-type";
import { scanElements } from "../collections/element-scan";
import { ELEMENTS_A_TURN, eachNamedElement } from "../collections/named-elements";
import { replyWithPacked } from "../collections/packed-elements";
import { lookUpCollection } from "../lookup";
import { SET_TYPE } from "./set-type";

function smembers(context: CommandContext): void | NotReady | Steps {
  const { reply } = context;
  const set = lookUpCollection(context, ValueType.set, (to) => to.set(0));
  if (set === notReady) return notReady;
  if (set === undefined) return;
  const { encoding, length, rest } = set.header;
  if (encoding !== ValueEncoding.packed) return largeSet(context, set);
  reply.set(length);
  replyWithPacked(reply, rest, 0, 1);
}

function* largeSet({ reader, reply }: CommandContext, set: StoredValue): Steps {
  const { length } = set.header;
  if (length > ELEMENTS_A_TURN) yield "long";
  reply.set(length);
  yield* eachNamedElement(reader, set, (member) => reply.bulk(member));
}

function sscan(context: CommandContext): Steps {
  return scanElements(context, ValueType.set, SET_TYPE);
}

export const SET_CONTENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "smembers",
    arity: 2,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "set", "slow"],
    tips: ["nondeterministic_output_order"],
    since: "1.0.0",
    group: "set",
    function: { kind: "evaluated", run: smembers },
  },
  {
    name: "sscan",
    arity: -3,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "set", "slow"],
    tips: ["nondeterministic_output"],
    since: "2.8.0",
    group: "set",
    function: { kind: "evaluated", run: sscan },
  },
];
