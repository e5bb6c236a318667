// Applies an update to an item. All actions see the item as it was before, and so do their list indexes.
//
// Example: on {l: [x, y, z]}, `SET l[1] = l[2], l[9] = :w REMOVE l[0], l[3]` gives {l: [z, z, w]}.
import { invalid } from "../errors";
import {
  MAX_ITEM_BYTES,
  MAX_LEVELS,
  TOO_DEEP,
  levelsOf,
  membersOf,
  setAttribute,
  typeOf,
  valueSize,
} from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import { addNumbers } from "../values/numbers";
import { childOf, valueAt } from "./paths";
import type { Path, Term, Update, UpdateAction } from "./tree";

/** Every element counts two bytes at least, so a longer list cannot fit into an item. */
const MAX_ELEMENTS = 205_000;

export const UPDATE_TOO_LARGE = "Item size to update has exceeded the maximum allowed size";

/** Copies the maps and lists through which the paths lead, and shares all other values. */
function copyAlong(value: AttributeValue, paths: readonly (readonly Path[number][])[]): AttributeValue {
  const { M, L } = value;
  if (M === undefined && L === undefined) return value;
  const copy = M === undefined ? { L: [...L!] } : { M: { ...M } };
  const deeper = paths.filter(({ length }) => length > 1);
  for (const step of new Set(deeper.map((path) => path[0]!))) {
    const child = childOf(value, step);
    const rests = deeper.filter((path) => path[0] === step).map((path) => path.slice(1));
    if (child !== undefined) Reflect.set(copy.M ?? copy.L, step, copyAlong(child, rests));
  }
  return copy;
}

/** `before` stays as it is. Throws a DynamoError if the update does not fit the item. */
export function updated(before: Item, update: Update): Item {
  const isFlat = update.every(({ path }) => path.length === 1);
  const after = isFlat
    ? { ...before }
    : copyAlong(
        { M: before },
        update.map(({ path }) => path),
      ).M!;
  let bytes = 0;
  // Parents are found first, because a removal shifts the elements of a list.
  const edits = update.map((action) => {
    const parent = parentOf(after, action.path);
    const value = resultOf(action, before);
    // A short expression can copy a large value hundreds of times.
    bytes += value === undefined ? 0 : valueSize(value);
    if (bytes > MAX_ITEM_BYTES) throw invalid(UPDATE_TOO_LARGE);
    return { parent, value, step: action.path.at(-1)!, existed: valueAt(before, action.path) !== undefined };
  });
  const indexOf = ({ step }: (typeof edits)[number]): number => (typeof step === "number" ? step : -1);
  edits.sort((a, b) => indexOf(a) - indexOf(b));
  for (const { parent, step, value } of edits) {
    if (value === undefined) continue;
    if (typeof step === "string") setAttribute(parent.M!, step, value);
    else parent.L![Math.min(step, parent.L!.length)] = value;
  }
  for (const { parent, step, value, existed } of edits.reverse()) {
    if (value !== undefined || !existed) continue;
    if (typeof step === "string") Reflect.deleteProperty(parent.M!, step);
    else parent.L!.splice(step, 1);
  }
  return after;
}

function parentOf(item: Item, path: Path): AttributeValue {
  const parent = valueAt(item, path.slice(0, -1));
  if (parent?.[typeof path.at(-1) === "number" ? "L" : "M"] === undefined)
    throw invalid("The document path provided in the update expression is invalid for update");
  return parent;
}

/** The new value at the action's path. undefined removes it. */
function resultOf(action: UpdateAction, item: Item): AttributeValue | undefined {
  if (action.kind === "REMOVE") return undefined;
  if (action.kind === "SET") {
    const value = valueOf(action.term, item);
    if (action.path.length - 1 + levelsOf(value) > MAX_LEVELS) throw invalid(TOO_DEEP);
    return value;
  }
  const { kind, value } = action;
  const current = valueAt(item, action.path);
  if (current === undefined) return kind === "ADD" ? value : undefined;
  const type = typeOf(value);
  if (typeOf(current) !== type) throw wrongType();
  if (type === "N") return { N: addNumbers(current.N!, value.N!) };
  // Only the legacy parameter AttributeUpdates adds to lists.
  if (type === "L") return joined(current, value);
  const members = new Set(membersOf(current));
  for (const member of membersOf(value)!) {
    if (kind === "ADD") members.add(member);
    else members.delete(member);
  }
  return members.size === 0 ? undefined : { [type]: [...members] };
}

function valueOf(term: Term, item: Item): AttributeValue {
  if (term.kind === "value") return term.value;
  if (term.kind === "path") {
    const value = valueAt(item, term.path);
    if (value !== undefined) return value;
    throw invalid("The provided expression refers to an attribute that does not exist in the item");
  }
  if (term.kind === "if_not_exists") {
    const isMissing = term.left.kind === "path" && valueAt(item, term.left.path) === undefined;
    return valueOf(isMissing ? term.right : term.left, item);
  }
  const [left, right] = [valueOf(term.left, item), valueOf(term.right, item)];
  if (term.kind === "list_append") return joined(left, right);
  if (left.N === undefined || right.N === undefined) throw wrongType();
  return { N: addNumbers(left.N, right.N, term.kind === "+" ? 1n : -1n) };
}

function joined({ L: first }: AttributeValue, { L: second }: AttributeValue): AttributeValue {
  if (first === undefined || second === undefined) throw wrongType();
  if (first.length + second.length > MAX_ELEMENTS) throw invalid(UPDATE_TOO_LARGE);
  return { L: first.concat(second) };
}

function wrongType(): Error {
  return invalid("An operand in the update expression has an incorrect data type");
}
