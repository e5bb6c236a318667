// A cluster's level for tests that never upgrade.

import type { ClusterLevel } from "../../src/base/primitives/index";

export function fixedLevel(current: number): ClusterLevel {
  return { current, isKnown: true, use: (level) => level <= current };
}
