// HGETALL, HKEYS and HVALS, which return a whole hash.
import type { ByteString } from "../../../../base/index";
import { counted, notReady } from "../../../../kv/index";
import type { LiveHash, NotReady, Steps } from "../../../../kv/index";
import type { ReplyWriter } from "../../../../resp/index";
import { ValueEncoding } from "../../../../storage/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import { ELEMENTS_A_TURN, eachNamedElement } from "../collections/named-elements";
import { replyWithPacked } from "../collections/packed-elements";
import { lookUpHash } from "./hash-access";

interface WholeHashReply {
  readonly head: (reply: ReplyWriter, length: number) => void;
  readonly element: (reply: ReplyWriter, field: ByteString, value: ByteString) => void;
  /** The part of a packed hash that the reply shows: every `step`th string from the index `first` on. */
  readonly first: number;
  readonly step: number;
}

function wholeHash(form: WholeHashReply): (context: CommandContext) => void | NotReady | Steps {
  return (context): void | NotReady | Steps => {
    const { reply } = context;
    const hash = lookUpHash(context, (to) => form.head(to, 0));
    if (hash === notReady) return notReady;
    if (hash === undefined) return;
    const { encoding, length, rest } = hash.header;
    if (encoding !== ValueEncoding.packed) return largeHash(context, hash, form);
    form.head(reply, length);
    replyWithPacked(reply, rest, form.first, form.step);
  };
}

function* largeHash({ reply }: CommandContext, found: LiveHash, form: WholeHashReply): Steps {
  if (found.header.length > ELEMENTS_A_TURN) yield "long";
  const hash = yield* counted(found);
  form.head(reply, hash.header.length);
  yield* eachNamedElement(hash.reader, hash, (field, value) => form.element(reply, field, value));
}

const hgetall = wholeHash({
  head: (reply, length) => reply.map(length),
  element: (reply, field, value) => {
    reply.bulk(field);
    reply.bulk(value);
  },
  first: 0,
  step: 1,
});
const hkeys = wholeHash({
  head: (reply, length) => reply.array(length),
  element: (reply, field) => reply.bulk(field),
  first: 0,
  step: 2,
});
const hvals = wholeHash({
  head: (reply, length) => reply.array(length),
  element: (reply, _field, value) => reply.bulk(value),
  first: 1,
  step: 2,
});

export const HASH_CONTENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "hgetall",
    arity: 2,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "slow"],
    tips: ["nondeterministic_output_order"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hgetall },
  },
  {
    name: "hkeys",
    arity: 2,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "slow"],
    tips: ["nondeterministic_output_order"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hkeys },
  },
  {
    name: "hvals",
    arity: 2,
    flags: ["readonly"],
    keys: [1, 1, 1],
    keyAccess: ["RO", "access"],
    categories: ["read", "hash", "slow"],
    tips: ["nondeterministic_output_order"],
    since: "2.0.0",
    group: "hash",
    function: { kind: "evaluated", run: hvals },
  },
];
