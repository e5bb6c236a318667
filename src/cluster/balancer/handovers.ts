// Hands the leadership of this node's groups over for balance, also on the balancer's order.
import { bytesOf } from "../../base/index";
import type { Clock } from "../../base/index";
import type { Logger } from "../../observability/index";
import type { RaftGroup } from "../../raft/host/index";
import { packNumbers, unpackNumbers } from "../number-rows";

export type BalancedGroup = Pick<RaftGroup, "id" | "status" | "progress" | "transferLeadership">;

export interface HandoverOrder {
  readonly group: number;
  /** The order is void in any other term. */
  readonly term: number;
  readonly to: number;
}

export interface HandoversOptions {
  readonly groups: () => readonly BalancedGroup[];
  readonly clock: Clock;
  readonly logger: Pick<Logger, "info">;
}

const KIND = 0x19;
const FORMAT = 1;
/** A group that came back is not handed over again for this time. The other node may have a reason not to lead, such as a wrong clock. */
const KEEP_MS = 60_000;
/** The next leader must not lack more entries. Clients would have to wait for them. */
const MAX_LAG = 100;

export class Handovers {
  private readonly handedOverMs = new Map<number, number>();

  constructor(private readonly options: HandoversOptions) {}

  /** Returns the groups, at most `limit`, whose handover has begun. */
  handOver(groups: readonly BalancedGroup[], to: number, limit = Infinity): readonly number[] {
    const moved: number[] = [];
    for (const group of groups) if (moved.length < limit && this.begin(group, to)) moved.push(group.id);
    if (moved.length > 0) {
      this.options.logger.info({ groups: moved, to }, "handing over leadership to a node that leads less");
    }
    return moved;
  }

  /** Returns false if the message has no orders. */
  receive(message: Buffer): boolean {
    if (message[0] !== KIND) return false;
    const orders = decodeOrders(message);
    for (const successor of new Set(orders.map(({ to }) => to))) {
      const isOrdered = ({ id, status }: BalancedGroup): boolean =>
        orders.some(({ group, term, to }) => group === id && term === status.term && to === successor);
      this.handOver(this.options.groups().filter(isOrdered), successor);
    }
    return true;
  }

  private begin(group: BalancedGroup, to: number): boolean {
    const nowMs = this.options.clock.monotonicMs();
    const { leading, lastIndex } = group.status;
    if (!leading || nowMs - (this.handedOverMs.get(group.id) ?? -KEEP_MS) < KEEP_MS) return false;
    const progress = group.progress.get(to);
    if (progress?.isAnswering !== true || progress.match + MAX_LAG < lastIndex) return false;
    if (!group.transferLeadership(to)) return false;
    this.handedOverMs.set(group.id, nowMs);
    return true;
  }
}

export function encodeOrders(orders: readonly HandoverOrder[]): Buffer {
  const numbers = orders.flatMap(({ group, term, to }) => [group, term, to]);
  return bytesOf(String.fromCharCode(KIND) + packNumbers(FORMAT, numbers));
}

/** A message of a later format has no orders. */
export function decodeOrders(message: Buffer): HandoverOrder[] {
  const numbers = unpackNumbers(FORMAT, message.toString("latin1", 1)) ?? [];
  return Array.from({ length: Math.floor(numbers.length / 3) }, (_, at) => {
    return { group: numbers[3 * at]!, term: numbers[3 * at + 1]!, to: numbers[3 * at + 2]! };
  });
}
