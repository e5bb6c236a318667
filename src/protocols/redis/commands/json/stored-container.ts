// An array or object with rows of its own. Its members lie in a counted tree, so each is found in O(log N).
//
// The tree of an array has the values. That of an object has an order, and two elements for each member:
//
//   01 ‖ number u48 ‖ name ‖ value        in the order in which the members were added
//   02 ‖ hash of the name u32 ‖ number    finds a member by its name
import { keyHashOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { eachMember, endOfValue } from "../../../../database/json/index";
import type { Container, Json, Member, Work } from "../../../../database/json/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { u32String } from "../../../../storage/engine/index";
import { childrenRow, writeNode } from "../collections/counted-tree/counted-tree";
import type { TreePosition, TreeRows } from "../collections/counted-tree/counted-tree";
import { LEAF_MAX_BYTES, TreeEditor } from "../collections/counted-tree/tree-editor";
import { ROOT } from "../collections/counted-tree/tree-nodes";
import {
  NUMBER_BYTES,
  getNumber,
  idOfValue,
  isReference,
  numberString,
  referenceTo,
  textBytesOf,
  treeRootOf,
} from "./references";

const BY_NUMBER = "\x01";
const BY_NAME = "\x02";
const NAME_AT = 1 + NUMBER_BYTES;

/** The parts of its document that a container needs. */
export interface ValueStore {
  readonly work: Work;
  readonly rows: TreeRows;
  /** Gives a long text rows of its own. */
  store(value: Json): Steps<Json>;
  /** Deletes the rows of a value. */
  drop(value: Json): Steps;
}

export function memberElement(number: ByteString, name: Json, value: Json): ByteString {
  return BY_NUMBER + number + name + value;
}

export function hashOfName(name: Json): number {
  return keyHashOfString(name) >>> 0;
}

export function nameElement(hash: number, number = ""): ByteString {
  return BY_NAME + u32String(hash) + number;
}

/** The bytes that a member adds to the text of its container, with a comma. */
function weightOf(name: Json, value: Json): number {
  return (name === "" ? 1 : name.length + 2) + textBytesOf(value);
}

export class StoredContainer implements Container {
  readonly isObject: boolean;
  length: number;
  private readonly id: ByteString;
  private readonly tree: TreeEditor;
  /** Of all members. */
  private weight: number;

  constructor(
    private readonly document: ValueStore,
    reference: Json,
  ) {
    this.isObject = reference[0] === "{";
    this.id = idOfValue(reference);
    this.tree = new TreeEditor(document.rows, this.id, treeRootOf(reference), this.isObject);
    this.length = this.tree.length / (this.isObject ? 2 : 1);
    this.weight = this.length === 0 ? 0 : textBytesOf(reference) - 1;
  }

  *slice(from: number, to: number): Steps<readonly Member[]> {
    const elements = yield* loaded(() => this.tree.slice(from, to));
    return elements.map((element, at) => this.memberOf(element, from + at));
  }

  private memberOf(element: ByteString, index: number): Member {
    if (!this.isObject) return { index, name: "", value: element };
    const end = endOfValue(element, NAME_AT);
    return { index, name: element.slice(NAME_AT, end), value: element.slice(end) };
  }

  *find(name: Json): Steps<Member | undefined> {
    const hashed = nameElement(hashOfName(name));
    let place = yield* this.placeOf(hashed);
    for (let { rank } = place; rank < 2 * this.length; rank++) {
      if (rank > place.rank || place.element === undefined) place = yield* this.placeAt(rank);
      if (!place.element!.startsWith(hashed)) break;
      const found = yield* this.placeOf(BY_NUMBER + place.element!.slice(hashed.length));
      const member = this.memberOf(found.element!, found.rank);
      if (member.name === name) return member;
      if (this.document.work.isSpent(found.packed.length)) yield "pause";
    }
    return undefined;
  }

  *replace({ index, name, value: old }: Member, given: Json): Steps {
    if (idOfValue(old) !== idOfValue(given)) yield* this.document.drop(old);
    const value = yield* this.document.store(given);
    const place = yield* this.placeAt(index);
    this.tree.replace(place, this.isObject ? memberElement(numberAt(place), name, value) : value);
    this.weight += textBytesOf(value) - textBytesOf(old);
  }

  *insert(index: number, values: readonly Json[]): Steps {
    for (const given of values) {
      const value = yield* this.document.store(given);
      this.tree.insert(yield* this.placeAt(index++), value);
      this.length++;
      this.weight += weightOf("", value);
      if (this.document.work.isSpent(LEAF_MAX_BYTES)) yield "pause";
    }
  }

  *add(name: Json, given: Json): Steps {
    const value = yield* this.document.store(given);
    const last = this.length === 0 ? 0 : getNumber(numberAt(yield* this.placeAt(this.length - 1)), 0);
    const number = numberString(last + 1);
    for (const element of [memberElement(number, name, value), nameElement(hashOfName(name), number)]) {
      this.tree.insert(yield* this.placeOf(element), element);
    }
    this.length++;
    this.weight += weightOf(name, value);
  }

  *remove(from: number, to: number): Steps {
    const removesAll = to - from === this.length;
    yield* eachMember(this, this.document.work, (member) => this.forget(member, !removesAll), from, to);
    // A row must be read before it is deleted (`PartedRows`).
    if (removesAll) yield* this.tree.eachPage(to, this.tree.length, false, () => true);
    yield* this.tree.removeRange(from, removesAll ? this.tree.length : to);
    this.length -= to - from;
  }

  private *forget({ index, name, value }: Member, withName: boolean): Steps {
    if (isReference(value)) yield* this.document.drop(value);
    if (this.isObject && withName)
      this.tree.remove(
        yield* this.placeOf(nameElement(hashOfName(name), numberAt(yield* this.placeAt(index)))),
      );
    this.weight -= weightOf(name, value);
  }

  /** Deletes all rows, also those of the values inside. */
  *drop(): Steps {
    yield* this.remove(0, this.length);
    this.tree.flush();
    writeNode(this.document.rows, this.id, childrenRow(ROOT), null);
  }

  close(): Json {
    return referenceTo(this.isObject ? "{" : "[", this.id, Math.max(this.weight, 1) + 1, this.tree.flush());
  }

  private placeAt(rank: number): Steps<TreePosition> {
    return loaded(() => this.tree.at(rank));
  }

  private placeOf(key: ByteString): Steps<TreePosition> {
    return loaded(() => this.tree.find(key));
  }
}

function numberAt({ element }: TreePosition): ByteString {
  return element!.slice(1, NAME_AT);
}
