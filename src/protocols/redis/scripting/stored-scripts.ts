// Scripts of SCRIPT LOAD, as rows of the database. So they survive a restart and a change of leadership. Scripts that only
// EVAL has sent are forgotten then, and clients send them again.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { eachPage, loaded } from "../../../database/kv/index";
import type { Reader, Session, Steps } from "../../../database/kv/index";
import { MetaField, metaKey } from "../../../storage/engine/index";

const FORMAT = "\x01";
const SCRIPTS = metaKey(MetaField.script);
const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024, valuePrefixBytes: 1 } as const;

/** The code of a script, by its digest. */
export function* storedScript(reader: Reader, digest: ByteString): Steps<ByteString | undefined> {
  const value = yield* loaded(() => reader.get(SCRIPTS + digest));
  return value === null ? undefined : value.slice(FORMAT.length);
}

export function storeScript(session: Session, digest: ByteString, code: ByteString): void {
  session.put(SCRIPTS + digest, FORMAT + code);
}

export function* deleteStoredScripts(session: Session): Steps {
  const found: ByteString[] = [];
  yield* eachPage(session, SCRIPTS, prefixEnd(SCRIPTS)!, PAGE, ({ keys }) => void found.push(...keys));
  for (const key of found) session.delete(key);
}
