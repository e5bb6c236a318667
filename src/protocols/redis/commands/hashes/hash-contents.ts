// HGETALL, HKEYS, HVALS and HSCAN, which return a whole hash.
import { counted, notReady } from "../../../../database/kv/index";
import type { LiveHash, NotReady, Reader, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { ValueEncoding, ValueType, hasFieldTimes, withoutFieldTimes } from "../../../../storage/engine/index";
import type { LiveSettings } from "../../../../database/facade/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { smallElements } from "../collections/named-elements";
import { replyWithElements } from "../collections/named-runs";
import { replyWithPacked } from "../collections/packed-elements";
import { scanCommand, wholeIfCompact } from "../collections/element-scan";
import type { StoredValue } from "../types/stored-value";
import { lookUpHash } from "./hash-access";

interface WholeHashReply {
  readonly head: (reply: ReplyWriter, length: number) => void;
  /** The part of the packed fields and values that the reply shows: every `step`th string from the index `first` on. */
  readonly first: number;
  readonly step: 1 | 2;
}

function wholeHash(form: WholeHashReply): DataFunction {
  return (context): void | NotReady | Steps => {
    const { reply } = context;
    const hash = lookUpHash(context, (to) => form.head(to, 0));
    if (hash === notReady) return notReady;
    if (hash === undefined) return;
    const { encoding, length, rest } = hash.header;
    if (encoding !== ValueEncoding.packed) return largeHash(context, hash, form);
    form.head(reply, length);
    replyWithPacked(reply, rest, 2 * length, form.first, form.step);
  };
}

function* largeHash({ reply }: DataContext, found: LiveHash, form: WholeHashReply): Steps {
  const hash = yield* counted(found);
  form.head(reply, hash.header.length);
  yield* replyWithElements(reply, hash.reader, hash, form.first, form.step);
}

export const hgetall = wholeHash({
  head: (reply, length) => reply.map(length),
  first: 0,
  step: 1,
});
export const hkeys = wholeHash({
  head: (reply, length) => reply.array(length),
  first: 0,
  step: 2,
});
export const hvals = wholeHash({
  head: (reply, length) => reply.array(length),
  first: 1,
  step: 2,
});

export const hscan = scanCommand({
  type: ValueType.hash,
  namedRows: "",
  shown: (value) => value,
  whole: wholeIfCompact(hashEncoding),
});

/** The encoding that Redis would use. */
export function hashEncoding(reader: Reader, value: StoredValue, settings: LiveSettings): string | NotReady {
  const { hashMaxListpackEntries, hashMaxListpackValue } = settings;
  const elements = smallElements(
    reader,
    { ...value, header: withoutFieldTimes(value.header) },
    hashMaxListpackEntries,
    hashMaxListpackValue,
  );
  if (elements === notReady) return notReady;
  if (elements === undefined) return "hashtable";
  return hasFieldTimes(value.header) ? "listpackex" : "listpack";
}
