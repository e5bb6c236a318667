// The feeds of which this node has heard. Its coordinator names the changes of transactions for them. Only the groups decide what a feed gets.
import { FEED_LIST_ROW, FeedList } from "../kv/index";
import type { Evaluator } from "../kv/index";
import type { ByteString } from "../../base/primitives/index";
import type { Storage } from "../../storage/engine/index";

export class KnownFeeds {
  private row: ByteString | null = null;
  private stored = FeedList.EMPTY;
  private readIndex = 0;

  /** `evaluator` is that of group 1. */
  constructor(
    private readonly scope: { readonly evaluator: Evaluator; readonly storage: Storage },
    private readonly database: { readonly isStopped: boolean },
  ) {}

  get list(): FeedList {
    const { evaluator, storage } = this.scope;
    if (evaluator.leads) return evaluator.feeds.list;
    // Commands still run while a failure of the storage closes the groups, before the node stops.
    const isReadable = !this.database.isStopped && storage.hasFailed !== true;
    if (evaluator.appliedIndex !== this.readIndex && isReadable) this.read();
    return this.stored;
  }

  private read(): void {
    const { evaluator, storage } = this.scope;
    this.readIndex = evaluator.appliedIndex;
    const row = storage.get(evaluator.group, FEED_LIST_ROW, "anywhere");
    if (typeof row === "symbol" || row === this.row) return;
    this.row = row;
    this.stored = FeedList.decode(row);
  }
}
