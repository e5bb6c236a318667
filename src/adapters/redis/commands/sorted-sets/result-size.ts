// Counts the memory that a result takes while it is sorted, so that a command can refuse to go on.
import type { ByteString } from "../../../../base/index";

/** The memory that an element takes beside its member. */
const ELEMENT_BYTES = 100;

export class ResultSize {
  private bytes = 0;

  constructor(private readonly maxBytes: number) {}

  /** Returns false if the result is too large. */
  add(member: ByteString): boolean {
    this.bytes += member.length + ELEMENT_BYTES;
    return this.bytes <= this.maxBytes;
  }
}
