// The strikes of a drill. They depend only on the seed and the chosen kinds, never on what happens.
import { SeededRandom } from "../../../src/base/primitives/index";
import { JOIN, MOVE } from "./cluster-changes";
import { BLACKOUT, FLIP, FREEZE, FULL, POWER, SYNC } from "./disk-faults";
import type { Cast, Fault, FaultKind } from "./fault";
import { CUT, LOSS, MTU, ONE_WAY } from "./link-faults";
import { CLOCK, KILL, PAUSE } from "./process-faults";

export const KINDS = {
  kill: KILL,
  pause: PAUSE,
  power: POWER,
  blackout: BLACKOUT,
  sync: SYNC,
  freeze: FREEZE,
  full: FULL,
  flip: FLIP,
  cut: CUT,
  "one-way": ONE_WAY,
  loss: LOSS,
  mtu: MTU,
  clock: CLOCK,
  move: MOVE,
  join: JOIN,
} as const satisfies Record<string, FaultKind>;
export type KindName = keyof typeof KINDS;
export const KIND_NAMES = Object.keys(KINDS) as KindName[];

export const SHARDS = 3;
const DURATION_MS = [4000, 9000] as const;

export interface Strike {
  readonly kind: KindName;
  readonly fault: Fault;
  readonly cast: Cast;
  /** The node that should lead each shard when the strike begins. */
  readonly leaders: readonly number[];
  readonly durationMs: number;
  /** For the fault's own choices. */
  readonly seed: number;
}

/** Each round has every kind once. A kind goes through all its variants before it repeats one. */
export function* schedule(seed: number, kinds: readonly KindName[]): Generator<Strike, never> {
  const random = new SeededRandom(seed);
  const unused = new Map<KindName, Fault[]>();
  let [members, spare] = [[1, 2, 3], 4];
  for (;;) {
    for (const kind of random.shuffle([...kinds])) {
      if (!unused.get(kind)?.length) unused.set(kind, random.shuffle([...KINDS[kind].variants]));
      const [node, peer, third] = random.shuffle([...members]) as [number, number, number];
      // A leader is the more interesting victim, so the node is seldom without a shard.
      const leaders = random.shuffle(
        random.pick([
          [node, peer, third],
          [node, peer, third],
          [node, node, peer],
          [node, node, node],
          [peer, peer, third],
        ]),
      );
      yield {
        kind,
        fault: unused.get(kind)!.pop()!,
        cast: { node, peer, third, spare },
        leaders,
        durationMs: random.between(...DURATION_MS),
        seed: random.next32(),
      };
      if (kind === "join") [members, spare] = [[peer, third, spare], node];
    }
  }
}
