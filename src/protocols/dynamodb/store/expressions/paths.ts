// Follows paths into an item, and projects an item onto paths.
import { attributeOf, setAttribute } from "../values/attribute-values";
import type { AttributeValue, Item } from "../values/attribute-values";
import type { Path } from "./tree";

type Step = Path[number];

export function childOf({ L, M }: AttributeValue, step: Step): AttributeValue | undefined {
  return typeof step === "number" ? L?.[step] : M && attributeOf(M, step);
}

/** Without steps, this is the item as a map. */
export function valueAt(item: Item, steps: readonly Step[]): AttributeValue | undefined {
  let value: AttributeValue | undefined = { M: item };
  for (const step of steps) value = value && childOf(value, step);
  return value;
}

/** The parts of an item that the paths name. Elements of a list keep their order, and close ranks. */
export function project(item: Item, paths: readonly Path[]): Item {
  return projectValue({ M: item }, paths, 0)?.M ?? {};
}

/** All `paths` lead to `value` with their first `depth` steps. */
function projectValue(
  value: AttributeValue,
  paths: readonly Path[],
  depth: number,
): AttributeValue | undefined {
  const byStep = new Map<Step, Path[]>();
  for (const path of paths) {
    const step = path[depth];
    if (step === undefined) return value;
    const others = byStep.get(step);
    if (others === undefined) byStep.set(step, [path]);
    else others.push(path);
  }
  const parts: [Step, AttributeValue][] = [];
  for (const [step, below] of byStep) {
    const child = childOf(value, step);
    const part = child && projectValue(child, below, depth + 1);
    if (part !== undefined) parts.push([step, part]);
  }
  if (parts.length === 0) return undefined;
  if (value.L !== undefined)
    return { L: parts.sort(([a], [b]) => Number(a) - Number(b)).map(([, part]) => part) };
  const map: Item = {};
  for (const [name, part] of parts) setAttribute(map, String(name), part);
  return { M: map };
}
