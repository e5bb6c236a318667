// SMEMBERS and SSCAN, which return all members of a set. collections/element-scan.ts explains the pages of SSCAN.
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Steps } from "../../../../database/kv/index";
import { ValueEncoding, ValueType } from "../../../../storage/engine/index";
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { bigIntegerOf } from "../../../../formats/resp/index";
import type { LiveSettings } from "../../../../database/facade/index";
import type { DataContext, DataFunction } from "../../table/data-context";
import { scanCommand, wholeIfCompact } from "../collections/element-scan";
import { smallElements } from "../collections/named-elements";
import { replyWithElements } from "../collections/named-runs";
import { replyWithPacked } from "../collections/packed-elements";
import { lookUpOr } from "../lookup";
import type { StoredValue } from "../types/stored-value";

export function smembers(context: DataContext): void | NotReady | Steps {
  const { reply } = context;
  const set = lookUpOr(context, ValueType.set, (to) => to.set(0));
  if (set === notReady) return notReady;
  if (set === undefined) return;
  const { encoding, length, rest } = set.header;
  reply.set(length);
  if (encoding !== ValueEncoding.packed) return replyWithElements(reply, context.reader, set);
  replyWithPacked(reply, rest, length);
}

/** For SINTER and SUNION. A group often runs them for one key, as its part of a command over several groups. */
export function orMembers(combine: DataFunction): DataFunction {
  return (context) => (context.args.count === 2 ? smembers(context) : combine(context));
}

export const sscan = scanCommand({ type: ValueType.set, namedRows: "", whole: wholeIfCompact(setEncoding) });

/** The length of the longest 64-bit integer. */
const INTEGER_MAX_BYTES = 20;

function isInteger(member: ByteString): boolean {
  return bigIntegerOf(bytesOf(member), 0, member.length) !== undefined;
}

/** The encoding that Redis would use. */
export function setEncoding(reader: Reader, value: StoredValue, settings: LiveSettings): string | NotReady {
  const { setMaxIntsetEntries, setMaxListpackEntries, setMaxListpackValue } = settings;
  const short = smallElements(reader, value, setMaxIntsetEntries, INTEGER_MAX_BYTES);
  if (short === notReady) return notReady;
  if (short?.every(([member]) => isInteger(member)) === true) return "intset";
  const small = smallElements(reader, value, setMaxListpackEntries, setMaxListpackValue);
  if (small === notReady) return notReady;
  return small === undefined ? "hashtable" : "listpack";
}
