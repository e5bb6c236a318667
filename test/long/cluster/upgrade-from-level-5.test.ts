// Upgrades a cluster of the third release. upgrade.test.ts begins with the first.
import { upgradeNodeByNode } from "../../integration/cluster/control/level/node-by-node";
import { THIRD_RELEASE } from "../../integration/cluster/control/level/released";

test("a node can go back until the level rises, old and new nodes survive each other's loss, and no write is lost", () =>
  upgradeNodeByNode(THIRD_RELEASE));
