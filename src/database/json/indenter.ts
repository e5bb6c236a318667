// Lays out a canonical text for people. The text may come in pieces, which must not end inside a string.
import type { ByteString } from "../../base/primitives/index";
import type { Steps } from "../kv/index";
import { endOfValue, isContainer } from "./json-text";
import type { Work } from "./limits";

export interface Spacing {
  /** Begins a line, once for each level. */
  readonly indent: ByteString;
  readonly newline: ByteString;
  /** Follows the colon after a name. */
  readonly space: ByteString;
}

export class Indenter {
  private depth = 0;
  /** The last byte has opened a container. If that is empty, it stays on its line. */
  private isOpening = false;

  constructor(
    private readonly spacing: Spacing,
    private readonly work: Work,
    private readonly write: (text: ByteString) => void,
  ) {}

  *add(piece: ByteString): Steps {
    for (let at = 0; at < piece.length;) {
      const first = piece[at]!;
      const end = "{}[],:".includes(first) ? at + 1 : endOfValue(piece, at);
      const closes = first === "}" || first === "]";
      if (closes) this.depth--;
      if (closes !== this.isOpening) this.breakLine();
      this.write(piece.slice(at, end));
      this.isOpening = isContainer(first);
      if (this.isOpening) this.depth++;
      else if (first === ",") this.breakLine();
      else if (first === ":") this.write(this.spacing.space);
      if (this.work.isSpent(end - at + this.depth * this.spacing.indent.length)) yield "pause";
      at = end;
    }
  }

  private breakLine(): void {
    this.write(this.spacing.newline + this.spacing.indent.repeat(this.depth));
  }
}
