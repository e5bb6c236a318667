// Writes a new hash or set from its elements. A small one goes into its header row. The rows of a larger one belong to an
// incarnation that no header names yet, so they can be staged.
import type { ByteString } from "../../../../base/primitives/index";
import type { Session } from "../../../../database/kv/index";
import {
  PackedCursor,
  ValueEncoding,
  ValueType,
  fitsHeader,
  nameSubKey,
  namedValue,
  packString,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";

export class NamedBuilder {
  length = 0;
  private packed = "";
  private hasRows = false;

  constructor(
    private readonly session: Session,
    private readonly type: number,
    /** Begins the keys of all element rows. */
    private readonly prefix: ByteString,
    private readonly staysPacked = fitsHeader,
  ) {}

  /** Adds an element that the collection does not have yet. A set's member has no content. */
  add(name: ByteString, content: ByteString = ""): void {
    this.length++;
    if (!this.hasRows) {
      const text = this.type === ValueType.hash ? packString(name) + packString(content) : packString(name);
      if (this.staysPacked(this.length, this.packed.length + text.length)) {
        this.packed += text;
        return;
      }
      this.unpack();
    }
    this.putRow(name, content);
  }

  private putRow(name: ByteString, content: ByteString): void {
    this.session.put(this.prefix + nameSubKey(name), namedValue(name, content));
  }

  private unpack(): void {
    this.hasRows = true;
    const cursor = new PackedCursor(this.packed);
    while (cursor.next()) {
      const name = cursor.text;
      this.putRow(name, this.type === ValueType.hash && cursor.next() ? cursor.text : "");
    }
  }

  /** Returns the parts of the header that say where the elements are. */
  finish(): Pick<ValueHeader, "encoding" | "rest"> {
    if (this.hasRows) return { encoding: ValueEncoding.elements, rest: "" };
    return { encoding: ValueEncoding.packed, rest: this.packed };
  }
}
