// A canary is a bug that a run gets on purpose. If the hunt does not find it, a world has a hole.
import type { ClusterSabotage } from "./cluster/nodes/cluster-process";

interface NamedBug {
  readonly name: string;
  /** Only runs with these features can find it. */
  readonly needs?: readonly string[];
}

/** It changes each process before that does anything. */
export interface ProcessCanary<Sabotage = ClusterSabotage> extends NamedBug {
  readonly sabotage: Sabotage;
}

/** It replaces one method for the length of a run. A door copies the functions of its room, so name the module that the caller imports. */
export interface MethodCanary extends NamedBug {
  readonly owner: object;
  readonly method: string;
  readonly replacement: unknown;
}

export type Canary<Sabotage = ClusterSabotage> = ProcessCanary<Sabotage> | MethodCanary;

export function inProcess(name: string, sabotage: ClusterSabotage): ProcessCanary {
  return { name, sabotage };
}

export function replacing(name: string, owner: object, method: string, replacement: unknown): MethodCanary {
  return { name, owner, method, replacement };
}

export function needing<T extends NamedBug>(feature: string, canaries: readonly T[]): T[] {
  return canaries.map((canary) => ({ ...canary, needs: [feature, ...(canary.needs ?? [])] }));
}

export async function withCanary<Sabotage, T>(
  canary: Canary<Sabotage> | undefined,
  run: (sabotage?: Sabotage) => Promise<T>,
): Promise<T> {
  if (canary === undefined || "sabotage" in canary) return run(canary?.sabotage);
  const { owner, method, replacement } = canary;
  const original: unknown = Reflect.get(owner, method);
  if (typeof original !== "function") throw new Error(`The canary '${canary.name}' replaces no method.`);
  Reflect.set(owner, method, replacement);
  try {
    return await run();
  } finally {
    Reflect.set(owner, method, original);
  }
}
