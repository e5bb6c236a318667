// Explores every schedule of larger models of a slot's move than `npm test` does.
import { explore } from "../model/explore";
import { HANDOVER_RULES, handoverModel } from "../model/moves/handover";
import type { HandoverBounds } from "../model/moves/handover";
import { STREAM_RULES, streamModel } from "../model/moves/stream";

test.each<HandoverBounds>([
  { moves: 1, attempts: 3, writes: 1, uncommitted: 2 },
  { moves: 2, attempts: 2, writes: 1, uncommitted: 2 },
  { moves: 3, attempts: 1, writes: 2, uncommitted: 2 },
])("one group at most serves the slot, it has every write, and all moves can end: %j", (bounds) => {
  expect(explore(handoverModel(bounds, HANDOVER_RULES)).failure).toBeUndefined();
});

test("the target takes the slot with exactly the source's rows, after any three requests", () => {
  expect(explore(streamModel(3, STREAM_RULES)).failure).toBeUndefined();
});
