// A parsed PartiQL statement. Its parameters are filled in, and its conditions and updates are the trees of ordinary expressions.
import type { Condition, Item, Path, Update } from "../store/index";

export interface Select {
  readonly kind: "SELECT";
  readonly table: string;
  readonly index: string | undefined;
  /** undefined for `*`. */
  readonly projection: readonly Path[] | undefined;
  readonly where: Condition | undefined;
  readonly order: readonly { readonly name: string; readonly isDescending: boolean }[];
}

export interface Returning {
  readonly attributes: "ALL" | "MODIFIED";
  readonly image: "OLD" | "NEW";
}

/** A statement about one item. `EXISTS` only tests it, but belongs to a transaction that writes. */
export type Write = { readonly table: string; readonly returning?: Returning | undefined } & (
  | { readonly kind: "INSERT"; readonly item: Item }
  | { readonly kind: "UPDATE"; readonly update: Update; readonly where: Condition | undefined }
  | { readonly kind: "DELETE" | "EXISTS"; readonly where: Condition | undefined }
);

export type Statement = Select | Write;
