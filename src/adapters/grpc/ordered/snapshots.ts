// Finds times that cover all acknowledged writes, from the clocks of the groups that own ordered keys.
//
// Example: group 1 shows 100, and group 2 shows 140. A scan reads at 140. `GetTimestamp` returns 141, which group 1 issues only
// once, and closes it in group 2. So every later write gets a later time.
import { FIRST_GROUP } from "../../../routing/index";
import type { Call } from "./call";
import { CLOCK, NEW_TIMESTAMP } from "./operations/clocks";
import { ZERO_TIME, later } from "./timestamps";
import type { Timestamp } from "./timestamps";

export function latestClock<V>(
  call: Call<V>,
  groups: readonly number[],
  then: (time: Timestamp) => void,
): void {
  const inputs = groups.map((group) => ({ group, close: ZERO_TIME }));
  call.runAll(CLOCK, inputs, (times) => then(times.reduce(later, ZERO_TIME)));
}

export function uniqueTimestamp<V>(
  call: Call<V>,
  owners: readonly number[],
  then: (time: Timestamp) => void,
): void {
  const others = owners.filter((group) => group !== FIRST_GROUP);
  latestClock(call, others, (latest) =>
    call.run(NEW_TIMESTAMP, latest, (time) => {
      const inputs = others.map((group) => ({ group, close: time }));
      call.runAll(CLOCK, inputs, () => then(time));
    }),
  );
}
