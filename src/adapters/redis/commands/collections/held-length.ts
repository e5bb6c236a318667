// The header of a large hash or set changes only by its length. So a pipeline of HSETs on one hash writes the rows of the
// fields, and the header once for the whole batch (kv/batches/held-value.ts).
import type { ByteString } from "../../../../base/index";
import type { HeldValue, NotReady, RowWriter, Session } from "../../../../kv/index";
import { changedHeader } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";
import type { StoredValue } from "../types/stored-value";

class HeldLength implements HeldValue {
  constructor(
    readonly database: number,
    readonly key: ByteString,
    public header: ValueHeader,
  ) {}

  get expiryMs(): number {
    return this.header.expiryMs;
  }

  writeRows(rows: RowWriter): void {
    rows.putHeader(this.database, this.key, this.header);
  }
}

/** The header of a key, for a command that may change a held value. It must ask for this header first. */
export function headerToChange(
  session: Session,
  database: number,
  key: ByteString,
): ValueHeader | null | NotReady {
  const held = session.held(database, key);
  return held instanceof HeldLength ? held.header : session.header(database, key);
}

/** Changes the length of a hash or set whose elements have rows of their own. */
export function putLength(session: Session, { database, key, header }: StoredValue, length: number): void {
  const changed = changedHeader(header, { length });
  const held = session.held(database, key);
  const value = held instanceof HeldLength ? held : new HeldLength(database, key, changed);
  value.header = changed;
  if (!session.hold(value)) session.putHeader(database, key, changed);
}
