// Finds the groups that will never arrive at a barrier. A restore or a promotion can have half a transaction, if clocks were far apart.
//
// No time can tell a lost barrier from a late one, so the leader of the stream lets the missing groups search their outboxes. A barrier is
// logged only when all its groups have prepared, and a search waits for prepared transactions. So a barrier that it misses cannot come later.
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import type { BarrierFinding } from "../../../database/kv/index";
import type { FeedState } from "./feed-state";
import type { GroupStatus, StatusRequest } from "./feed-status";

interface Search {
  readonly feed: ByteString;
  readonly barrier: ByteString;
  readonly group: number;
  finding: BarrierFinding | undefined;
  isAsking: boolean;
}

function keyOf(feed: ByteString, barrier: ByteString, group: number): string {
  return `${group} ${feed}${barrier}`;
}

export class TornBarriers {
  private searches = new Map<string, Search>();

  constructor(
    private readonly scheduler: Scheduler,
    private readonly ask: (request: StatusRequest, done: (status: GroupStatus | undefined) => void) => void,
  ) {}

  lacks(feed: ByteString, barrier: ByteString, group: number): boolean {
    return this.searches.get(keyOf(feed, barrier, group))?.finding === "absent";
  }

  /** `states` are those of all streams that this node leads. A group is asked when it is missing at two checks in a row. */
  check(states: readonly FeedState[], groups: readonly number[]): void {
    const earlier = this.searches;
    this.searches = new Map();
    for (const { feed, sources } of states) {
      const barrierOf = new Map(sources.map(({ group, barrier }) => [group, barrier]));
      for (const barrier of new Set(barrierOf.values())) {
        if (barrier === "") continue;
        for (const group of groups.filter((each) => barrierOf.get(each) !== barrier)) {
          const key = keyOf(feed, barrier, group);
          this.searches.set(
            key,
            earlier.get(key) ?? { feed, barrier, group, finding: undefined, isAsking: false },
          );
          if (earlier.has(key)) this.advance(key);
        }
      }
    }
  }

  /** Without an answer or without progress, the next check asks again. */
  private advance(key: string): void {
    const search = this.searches.get(key);
    if (search === undefined || search.isAsking || typeof search.finding === "string") return;
    const { feed, barrier, group, finding: rest } = search;
    search.isAsking = true;
    this.ask({ group, search: { feed, barrier, rest } }, (status) => {
      const finding = status?.finding ?? rest;
      search.isAsking = false;
      search.finding = finding;
      if (typeof finding === "object" && finding.from !== rest?.from)
        this.scheduler.after(0, () => this.advance(key));
    });
  }
}
