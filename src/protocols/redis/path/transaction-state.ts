// The state of a connection between MULTI or WATCH and EXEC: the queued commands, and the keys that must not change.
// Queued commands have their own copy of their bytes. Otherwise a few bytes would keep a whole network chunk in memory.
import { Watcher } from "../../../database/kv/index";
import type { TransactionKey, WatchedKeys } from "../../../database/transactions/index";
import type { Arguments, ReplyWriter } from "../../../formats/resp/index";
import { isDatabase } from "../commands/integer-arguments";
import type { Command } from "../table/command";
import type { UnfinishedWork } from "../table/data-context";
import { ERR_NOT_IN_TRANSACTION, ERR_TRANSACTION_TOO_LARGE } from "../errors";

export interface QueuedCommand<Context> {
  readonly command: Command<Context>;
  readonly args: Arguments;
}

/** Commands that run immediately, also between MULTI and EXEC. */
const NEVER_QUEUED: ReadonlySet<string> = new Set(["multi", "exec", "discard", "watch", "quit", "reset"]);
/** Commands that change how their client reads. They need its own node, but running them twice does no harm. */
const CHANGING_READS: ReadonlySet<string> = new Set(["client|tracking", "readonly", "readwrite"]);
/** The largest request that Redis accepts. */
const MAX_QUEUED_BYTES = 1024 * 1024 * 1024;
/** Memory that is counted for each queued command, besides its bytes. */
const QUEUED_COMMAND_BYTES = 200;
const WATCHED_KEY_BYTES = 400;

export class TransactionState<Context> {
  /** Between MULTI and EXEC or DISCARD. */
  isOpen = false;
  /** A command was refused instead of being queued, so EXEC will run nothing. */
  isAborted = false;
  queued: QueuedCommand<Context>[] = [];
  /** The keys that WATCH has named; undefined if there are none. */
  watcher: Watcher | undefined;
  /** The node where a stand-in watches keys for this client; 0 if there is none. */
  watchedAt = 0;
  /** The group of the keys that are watched there, and the keys. */
  watchedGroup = 0;
  private keysElsewhere: readonly TransactionKey[] = [];
  /** The keys that the coordinator watches, because they belong to several groups (spanning-watch.ts). */
  spanningWatch: WatchedKeys | undefined;
  /** The watched keys count as changed, because the node that watched them no longer leads. */
  private watchIsLost = false;
  /** A queued command changes the state of the client, such as its database. */
  changesClient = false;
  /** The last database that a queued SELECT has named. */
  selected: number | undefined;
  /** A queued command must not run twice, so the evaluation of EXEC must not be taken back and repeated. */
  mustRunOnce = false;
  /** A queued command counts as a write for CLIENT PAUSE. */
  mayReplicate = false;
  /** A queued command adds data, so EXEC is refused while the disk is short of space. */
  addsData = false;
  /** EXEC is running the queued commands, as one evaluation. */
  isRunning = false;
  /** The command that runs was called by a script. */
  isInScript = false;
  /** EXEC or the script finishes it before it ends, unless its effects are taken back. */
  unfinished: UnfinishedWork | undefined = undefined;
  /** Memory of the queue. */
  queuedBytes = 0;
  /** Memory of the watched keys. A key that is named again counts again. */
  watchedBytes = 0;

  open(): void {
    this.isOpen = true;
    this.selected = undefined;
    this.changesClient = false;
    this.mustRunOnce = false;
    this.mayReplicate = false;
    this.addsData = false;
  }

  /**
   * Queues a command or refuses it, and replies. Returns false, without a reply, if the command must run immediately.
   */
  queue(command: Command<Context>, args: Arguments, reply: ReplyWriter): boolean {
    const { spec } = command;
    if (NEVER_QUEUED.has(command.name)) return false;
    if (spec.flags.includes("no_multi")) {
      this.abort();
      reply.error(ERR_NOT_IN_TRANSACTION);
      return true;
    }
    const bytes = args.end(args.count - 1) - args.start(0) + QUEUED_COMMAND_BYTES;
    if (this.queuedBytes + bytes > MAX_QUEUED_BYTES) {
      this.abort();
      reply.error(ERR_TRANSACTION_TOO_LARGE);
      return true;
    }
    // After a refused command, later ones are answered but not kept.
    if (!this.isAborted) {
      this.queuedBytes += bytes;
      this.changesClient ||= command.changesClient;
      const index = command.name === "select" ? args.safeInteger(1) : undefined;
      if (index !== undefined && isDatabase(index)) this.selected = index;
      this.mustRunOnce ||= command.changesClient || command.isAdministrative;
      this.mayReplicate ||= command.mayReplicate;
      this.addsData ||= command.addsData;
      this.queued.push({ command, args: args.copyOut() });
    }
    reply.simple("QUEUED");
    return true;
  }

  /** A command was refused. If it was meant for the queue, EXEC must not run the others. */
  abort(): void {
    if (!this.isOpen) return;
    this.isAborted = true;
    this.clearQueue();
  }

  /** The client sends WATCH with these arguments. */
  countWatch(args: Arguments): void {
    this.watchedBytes += args.end(args.count - 1) - args.start(0) + (args.count - 1) * WATCHED_KEY_BYTES;
  }

  watch(): Watcher {
    this.watcher ??= new Watcher();
    return this.watcher;
  }

  /** A stand-in on another node watches keys of this group. */
  watchElsewhere(node: number, group: number, keys: readonly TransactionKey[]): void {
    this.watchedAt = node;
    this.watchedGroup = group;
    this.keysElsewhere = [...this.keysElsewhere, ...keys];
  }

  /** The keys that the leader of one group watches for the client. */
  get watchedKeys(): readonly TransactionKey[] {
    const here = this.watcher?.keys ?? [];
    return [...this.keysElsewhere, ...here.map(({ logical, userKey }) => ({ database: logical, userKey }))];
  }

  get hasWatchedInOneGroup(): boolean {
    return this.watchIsLost || this.watcher !== undefined || this.watchedAt !== 0;
  }

  /** Keys were watched by another node, by the coordinator, or by nobody. So this node cannot know whether they have changed. */
  get watcherLacksKeys(): boolean {
    return this.watchIsLost || this.watchedAt !== 0 || this.spanningWatch !== undefined;
  }

  /** The watcher on this node, if it has all watched keys. */
  get onlyWatcher(): Watcher | undefined {
    return this.watcherLacksKeys ? undefined : this.watcher;
  }

  /** A key that is watched on this node has changed, or might have. */
  get hasChangedHere(): boolean {
    const { watcher } = this;
    return (
      this.watchIsLost ||
      (watcher !== undefined && (watcher.touched || watcher.keys.some(({ moved }) => moved)))
    );
  }

  /**
   * Whether keys were watched by a node other than `at`, which leads now, or by the coordinator. Node `at` cannot know
   * whether they have changed.
   */
  hasLostWatch(at: number): boolean {
    if (this.spanningWatch !== undefined) return true;
    return this.watchIsLost || this.watcher !== undefined || (this.watchedAt !== 0 && this.watchedAt !== at);
  }

  /** A queued command changes more of the client than its database. Only the client's own node can do that. */
  get needsOwnNode(): boolean {
    return this.queued.some(({ command: { name, changesClient } }) =>
      changesClient ? name !== "select" : CHANGING_READS.has(name),
    );
  }

  /** The client has used WATCH, and the keys still count. */
  get hasWatched(): boolean {
    return this.hasWatchedInOneGroup || this.spanningWatch !== undefined;
  }

  loseWatch(): void {
    this.watchIsLost = true;
  }

  unwatch(): void {
    this.spanningWatch?.end();
    this.spanningWatch = undefined;
    this.watchedBytes = 0;
    this.unwatchInOneGroup();
  }

  unwatchInOneGroup(): void {
    this.watchedAt = 0;
    this.keysElsewhere = [];
    this.watchIsLost = false;
    this.watcher?.end();
    this.watcher = undefined;
  }

  /** Ends the transaction, whatever its outcome, and watches no keys any more. */
  discard(): void {
    this.close();
    this.unwatch();
  }

  /** Ends the transaction, but goes on watching. */
  close(): void {
    this.isOpen = false;
    this.isAborted = false;
    this.clearQueue();
  }

  private clearQueue(): void {
    this.queued = [];
    this.queuedBytes = 0;
  }
}
