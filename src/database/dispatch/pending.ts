// The requests with tickets whose outcomes the forwarder does not know yet.
import type { Site } from "../kv/index";
import type { ClientName, ForwardAnswer, Ticket } from "./forwarding";

/** A request with a ticket, until its outcome is known. */
export class Pending {
  previous: Pending | undefined;
  next: Pending | undefined;
  isResolved = false;
  /** The term of the last node that was asked. */
  askedTerm: number;
  /** The number of inquiries. Only the failure of the latest one counts. */
  inquiries = 0;
  /** When the first inquiry began; monotonic. */
  inquiredMs: number | undefined;

  constructor(
    readonly site: Site,
    readonly client: ClientName,
    readonly ticket: Ticket,
    readonly done: (answer: ForwardAnswer) => void,
  ) {
    this.askedTerm = ticket.term;
  }
}

/** Oldest first. It is linked, so that a slow request keeps no later one in memory. */
export class PendingList {
  first: Pending | undefined;
  size = 0;
  private last: Pending | undefined;

  push(pending: Pending): void {
    pending.previous = this.last;
    if (this.last === undefined) this.first = pending;
    else this.last.next = pending;
    this.last = pending;
    this.size++;
  }

  delete(pending: Pending): void {
    const { previous, next } = pending;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.last = previous;
    else next.previous = previous;
    pending.previous = undefined;
    pending.next = undefined;
    this.size--;
  }

  toArray(): Pending[] {
    const all: Pending[] = [];
    for (let each = this.first; each !== undefined; each = each.next) all.push(each);
    return all;
  }
}
