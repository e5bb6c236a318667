// Bugs that the simulator of archives must find. Each replaces one method for the length of a run.
import { ShardArchiver } from "../../../src/cluster/archive/shard-archiver";
import { Upkeep } from "../../../src/cluster/archive/upkeep";

function neverCompare(this: ShardArchiver, keeperId: string): Promise<void> {
  this["comparedFor"] = keeperId;
  return Promise.resolve();
}

export interface MethodCanary {
  readonly name: string;
  readonly isRare?: boolean;
  readonly owner: object;
  readonly method: string;
  readonly replacement: unknown;
}

export const ARCHIVE_CANARIES: readonly MethodCanary[] = [
  {
    name: "a leader does not compare its log with the store's",
    owner: ShardArchiver.prototype,
    method: "compare",
    replacement: neverCompare,
  },
  {
    name: "the keeper ignores the files that the store has lost",
    owner: Upkeep.prototype,
    method: "publish",
    replacement: (): void => undefined,
  },
];

export async function withCanary<T>(
  canaries: readonly MethodCanary[],
  name: string | undefined,
  run: () => Promise<T>,
): Promise<T> {
  const canary = canaries.find((each) => each.name === name);
  if (canary === undefined) return run();
  const { owner, method, replacement } = canary;
  const original: unknown = Reflect.get(owner, method);
  Reflect.set(owner, method, replacement);
  return run().finally(() => Reflect.set(owner, method, original));
}
