// The facts about a type of collection that generic commands need: DEBUG DIGEST, OBJECT ENCODING and others. Each type
// has one object of this interface, in its own folder. collection-types.ts lists them.
import type { ByteString } from "../../../../base/index";
import type { LiveSettings } from "../../../../database/index";
import type { NotReady, Reader, Steps } from "../../../../kv/index";
import { u32String } from "../../../../storage/index";
import type { ValueHeader } from "../../../../storage/index";

/** A value and its place. */
export interface StoredValue {
  /** The physical id. */
  readonly database: number;
  readonly key: ByteString;
  readonly header: ValueHeader;
}

/** Rows of a value that have about the same size. */
export interface RowKind {
  /** Follows the prefix of all element rows. */
  readonly prefix: ByteString;
  /** About how many there are. */
  readonly count: number;
  /** Behind the prefix, samples begin here. By default, they begin with the first row. */
  readonly samplesFrom?: ByteString;
}

/**
 * The rows of a counted tree. The lowest numbers belong to the root, and to nodes from the time when the tree was small, so they
 * are bad samples. Nodes that are gone count, too.
 */
export function treeRows(prefix: ByteString, nodeCount: number): RowKind {
  return { prefix, count: nodeCount, samplesFrom: u32String(nodeCount >>> 1) };
}

export interface CollectionType {
  /** Whether the order of the elements belongs to the value, as in a list. */
  readonly isOrdered: boolean;
  /** The rows of a value whose elements are not in the header. */
  rowKinds(reader: Reader, value: StoredValue): readonly RowKind[];
  /**
   * Visits all elements, however they are stored. Examples: ("field", "value") of a hash, ("", "element") of a list,
   * ("member", score) of a sorted set.
   */
  eachElement(
    reader: Reader,
    value: StoredValue,
    visit: (name: ByteString, content: ByteString) => void,
  ): Steps;
  /** The name of the encoding that Redis would use under these settings. */
  encodingName(reader: Reader, value: StoredValue, settings: LiveSettings): string | NotReady;
}
