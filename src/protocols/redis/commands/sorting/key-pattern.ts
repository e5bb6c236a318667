// The patterns of SORT's options BY and GET. They name a value for each element:
//
//   weight_*         the string at the key "weight_" ‖ element
//   user_*->name     the field "name" of the hash at the key "user_" ‖ element
//   #                the element itself
import type { ByteString } from "../../../../base/primitives/index";
import { MAX_KEY_BYTES } from "../../../../storage/engine/index";

export class KeyPattern {
  /** The value is the element itself. */
  readonly isElement: boolean;
  readonly hasAsterisk: boolean;
  private readonly prefix: ByteString;
  private readonly suffix: ByteString;
  /** The field of a hash. Undefined if the value is a string. */
  readonly field: ByteString | undefined;

  constructor(pattern: ByteString) {
    // Like Redis, searches only up to the first zero byte.
    const end = pattern.indexOf("\0");
    const searched = end < 0 ? pattern : pattern.slice(0, end);
    const asterisk = searched.indexOf("*");
    const arrow = searched.indexOf("->", asterisk + 1);
    const hasField = asterisk >= 0 && arrow >= 0 && arrow + 2 < searched.length;
    this.isElement = searched === "#";
    this.hasAsterisk = asterisk >= 0;
    this.prefix = pattern.slice(0, Math.max(asterisk, 0));
    this.suffix = pattern.slice(asterisk + 1, hasField ? arrow : pattern.length);
    this.field = hasField ? pattern.slice(arrow + 2) : undefined;
  }

  /** Undefined if the pattern names no key, or one that is too long to exist. */
  keyOf(element: ByteString): ByteString | undefined {
    const { prefix, suffix } = this;
    const exists = this.hasAsterisk && prefix.length + element.length + suffix.length <= MAX_KEY_BYTES;
    return exists ? prefix + element + suffix : undefined;
  }
}
