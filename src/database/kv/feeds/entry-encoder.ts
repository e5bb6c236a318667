// Encodes the change of a key as an entry of a record. Most changes go to several feeds, or resemble the one before.
import type { ByteString } from "../../../base/primitives/index";
import { packString, packStrings } from "../../../storage/engine/index";
import type { KeyChange } from "./changes";

const KEY = packString("key");
const EXPIRES = packString("expires");
const VALUE = packString("value");

export class EntryEncoder {
  private change: KeyChange | undefined;
  private hasValue = false;
  private entry = "";
  private shared = { database: -1, event: "", type: "", fields: "" };

  encode(change: KeyChange, hasValue: boolean): ByteString {
    if (change === this.change && hasValue === this.hasValue) return this.entry;
    const { database, key, event, type, expiryMs, value = "" } = change;
    let { shared } = this;
    if (shared.database !== database || shared.event !== event || shared.type !== type) {
      const fields = packStrings(["db", String(database), "event", event, "type", type]);
      this.shared = { database, event, type, fields };
      shared = this.shared;
    }
    let fields = KEY + packString(key) + shared.fields;
    if (expiryMs !== 0) fields += EXPIRES + packString(String(expiryMs));
    if (hasValue) fields += VALUE + packString(value);
    this.change = change;
    this.hasValue = hasValue;
    this.entry = packString(fields);
    return this.entry;
  }
}
