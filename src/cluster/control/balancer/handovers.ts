// Hands the leadership of this node's groups over for balance, also on the balancer's order.
import { Layout } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import type { RaftGroup } from "../../../raft/host/index";
import { MAX_LAG } from "../membership/leader-choice";

export type BalancedGroup = Pick<RaftGroup, "id" | "status" | "progress" | "transferLeadership">;

export interface HandoversOptions {
  readonly groups: () => readonly BalancedGroup[];
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info">;
}

const KIND = 0x19;
/** An order is void in any other term. */
const ORDER = Layout.of({ group: Layout.varint, term: Layout.varint, to: Layout.varint });
export const ORDERS = ORDER.list().format(KIND, 1);
/** A group that came back is not handed over again for this time. The other node may have a reason not to lead, such as a wrong clock. */
const KEEP_MS = 60_000;

export class Handovers {
  private readonly handedOverMs = new Map<number, number>();

  constructor(private readonly options: HandoversOptions) {}

  /** Returns the groups, at most `limit`, whose handover has begun. */
  handOver(groups: readonly BalancedGroup[], to: number, limit = Infinity): readonly number[] {
    const nowMs = this.options.clock.monotonicMs();
    const rested = groups.filter(({ id }) => nowMs - (this.handedOverMs.get(id) ?? -KEEP_MS) >= KEEP_MS);
    return this.beginAll(rested, to, limit, "handing over leadership to a node that leads less");
  }

  /** Returns false if the message has no orders. */
  receive(message: Buffer): boolean {
    if (message[0] !== KIND) return false;
    // A message of a later format has no orders.
    const orders = ORDERS.ofMessage(message) ?? [];
    for (const successor of new Set(orders.map(({ to }) => to))) {
      const isOrdered = ({ id, status }: BalancedGroup): boolean =>
        orders.some(({ group, term, to }) => group === id && term === status.term && to === successor);
      // The balancer has its own rests.
      this.beginAll(
        this.options.groups().filter(isOrdered),
        successor,
        Infinity,
        "handing over leadership, as the balancer has ordered",
      );
    }
    return true;
  }

  private beginAll(
    groups: readonly BalancedGroup[],
    to: number,
    limit: number,
    text: string,
  ): readonly number[] {
    const moved: number[] = [];
    for (const group of groups) if (moved.length < limit && this.begin(group, to)) moved.push(group.id);
    if (moved.length > 0) this.options.logger.info({ groups: moved, to }, text);
    return moved;
  }

  private begin(group: BalancedGroup, to: number): boolean {
    const { leading, lastIndex } = group.status;
    if (!leading) return false;
    const progress = group.progress.get(to);
    if (progress?.isAnswering !== true || progress.match + MAX_LAG < lastIndex) return false;
    if (!group.transferLeadership(to)) return false;
    this.handedOverMs.set(group.id, this.options.clock.monotonicMs());
    return true;
  }
}
