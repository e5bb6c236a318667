// A cluster's level for tests that never upgrade.

import type { ClusterLevel } from "../../src/base/primitives/index";

export function fixedLevel(current: number): ClusterLevel {
  const isReached = (level: number): boolean => level <= current;
  return { current, isKnown: true, understands: isReached, use: isReached };
}
