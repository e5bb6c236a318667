// The state of the protocols that belongs to a group and not to a key, as moves of keys need it.
import { isBackfilling } from "../adapters/dynamodb/store/index";
import { adoptHorizon, horizonOf } from "../adapters/grpc/ordered/index";
import type { GroupState } from "../cluster/index";
import { notReady } from "../kv/index";

export const GROUP_STATE: GroupState = {
  mayRelease(session) {
    const waits = isBackfilling(session);
    return waits === notReady ? notReady : !waits;
  },
  factsOf: (session, group, keys) => (keys.ordered.length === 0 ? "" : horizonOf(session, group)),
  adopt: (session, group, facts) => (facts === "" ? undefined : adoptHorizon(session, group, facts)),
};
