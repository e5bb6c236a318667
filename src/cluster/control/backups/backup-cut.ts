// Pins all groups at one moment: lock all keys, let each leader pin a view, and confirm that every lock has held.
//
// Each lock waits for the transactions that have prepared in its group, so none lies half before the cut. A key that is changing
// its owner may be in two views, or in none. Then the cut is made again.
import { KeySet, presentGroups } from "../../../database/routing/index";
import type { AllKeysLock, LockEvent } from "../../../database/transactions/index";
import type { Needs } from "../cluster-scope";
import type { Pinned } from "./backup-calls";

export interface CutOptions extends Needs<"self" | "catalog" | "sites" | "ask" | "clock" | "scheduler"> {
  readonly newLock: () => AllKeysLock;
}

export interface Cut {
  /** Names the views. */
  readonly backup: string;
  readonly groups: ReadonlyMap<number, Pinned>;
}

const MAX_TRIES = 8;
/** All writes wait meanwhile. */
const LOCKED_MS = 1000;
/** They get this time between two tries. */
const PAUSE_MS = 250;

/** Resolves with undefined if some group has no leader, or if keys keep moving. */
export async function cutAllGroups(id: string, options: CutOptions): Promise<Cut | undefined> {
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    // A caller may use an id again, but each cut needs a name of its own.
    const backup = `${id}/${options.self}/${options.clock.monotonicMs()}`;
    const lock = options.newLock();
    try {
      const before = presentGroups(options.catalog.routes.catalog).join();
      if ((await new Promise<LockEvent>((told) => lock.lock(told))) !== "locked") return undefined;
      const groups = await pinAll(backup, options);
      const isWhole =
        groups !== undefined &&
        [...groups.keys()].join() === before &&
        // Right after the founding, this node has all groups, but its catalog may still give all keys to group 1.
        options.sites.every(({ group }) => groups.has(group)) &&
        coverOnce([...groups.values()].map(({ keys }) => keys));
      if (isWhole && (await new Promise<LockEvent>((told) => lock.unlock(told))) === "held")
        return { backup, groups };
    } finally {
      lock.cancel();
    }
    await new Promise<void>((resume) => options.scheduler.after(PAUSE_MS, resume));
  }
  return undefined;
}

function pinAll(backup: string, options: CutOptions): Promise<Cut["groups"] | undefined> {
  const { ask, scheduler } = options;
  const { catalog } = options.catalog.routes;
  const groups = presentGroups(catalog);
  return new Promise((resolve) => {
    const cancel = scheduler.after(LOCKED_MS, () => resolve(undefined));
    const asked = groups.map((group) => ask(group, "pin", { backup, keys: KeySet.ofGroup(catalog, group) }));
    void Promise.all(asked).then((answers) => {
      cancel();
      const pinned = answers.filter((answer) => answer !== null);
      resolve(
        pinned.length < groups.length ? undefined : new Map(groups.map((group, at) => [group, pinned[at]!])),
      );
    });
  });
}

/** Whether every key is in exactly one of the sets. */
export function coverOnce(sets: readonly KeySet[]): boolean {
  let all = KeySet.EMPTY;
  for (const keys of sets) {
    if (!all.intersect(keys).isEmpty) return false;
    all = all.union(keys);
  }
  return all.covers(KeySet.ALL);
}
