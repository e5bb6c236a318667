// The keys of a client that knows the shards: those in the slots that its server leads.
import { slotOfString } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import type { SlotRange } from "./load-messages";
import type { KeySource } from "./workloads/key-source";
import { keyName } from "./workloads/request-template";

/** Each of them has the same probability. */
export class SlotKeys implements KeySource {
  private readonly numbers: number[] = [];

  constructor(
    keys: number,
    ranges: readonly SlotRange[],
    private readonly random: SeededRandom,
  ) {
    const slots = new Set<number>();
    for (const { first, last } of ranges) for (let slot = first; slot <= last; slot++) slots.add(slot);
    for (let number = 0; number < keys; number++)
      if (slots.has(slotOfString(keyName(number)))) this.numbers.push(number);
  }

  next(): number {
    return this.numbers[this.random.below(this.numbers.length)]!;
  }
}
