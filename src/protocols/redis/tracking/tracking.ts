// CLIENT TRACKING: remembers which keys its clients have read, and tells them when one changes.
//
//   client      GET key ─▶ the key is noted before the command runs ─▶ reply
//   any node    SET key ─▶ log entry ─▶ every node finds the key in it (kv/key-events/key-changes.ts)
//   this node   "invalidate key" to each client that has read it, behind the replies under way. The key is forgotten
//
// A node looks at its own log, and asks the leaders only of groups that it has no replica of (remote-changes.ts). When a
// leader changes or is lost, all copies count as outdated, because this node may have missed changes for a while.
import type { LiveSettings } from "../../../database/facade/index";
import type { Cores } from "../cluster/cores";
import type { ByteString } from "../../../base/primitives/index";
import type { KeyChangeListener } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { Command } from "../table/command";
import { keyPositions } from "../table/command-keys";
import { brokenRedirection, invalidation } from "./invalidation";
import { TrackedClient } from "./tracked-client";
import type { Outdated, TrackingConnection, TrackingMode } from "./tracked-client";

export interface TrackingScope {
  readonly settings: LiveSettings;
  readonly clients: ReadonlyMap<number, TrackingConnection>;
  readonly cores?: Cores | undefined;
  /** The most memory for the keys that clients have read. */
  readonly maxBytes: number;
  /** Begins or ends to receive the changes of keys. */
  readonly listen: (isWanted: boolean) => void;
  /** Changes when a group has another leader, or none. */
  readonly leader: () => string;
  /** A text that no other client of the cluster has. */
  readonly newAuthor: () => ByteString;
}

export interface Redirected {
  readonly keys: Outdated;
  /** The id of the receiver, or 0. */
  readonly redirect: number;
  /** That of the client that has read the keys. */
  readonly protocol: 2 | 3;
}

type Delivery = "sent" | "slow" | "absent";

interface QueuedCommand {
  readonly command: Command<never>;
  readonly args: Arguments;
}

/** Clients in broadcasting mode with the same prefix. */
interface PrefixGroup {
  readonly clients: Set<TrackedClient>;
  /** The keys that have changed at this moment, and the author of the last change. */
  readonly changed: Map<ByteString, ByteString | undefined>;
}

/** Groups tell of the same transaction within a moment, so few need to be remembered. */
const MAX_KNOWN_TRANSACTIONS = 16;

const MAX_CROSSING = 1000;

/** The memory of a remembered key besides its bytes, and that of each of its readers. */
const [KEY_BYTES, READER_BYTES] = [300, 40];

const NO_KEYS: readonly ByteString[] = [];

export class Tracking implements KeyChangeListener {
  private readonly active = new Set<TrackedClient>();
  /** Clients by the keys that they have read, the oldest key first. */
  private readonly readers = new Map<ByteString, Set<TrackedClient>>();
  private readersBytes = 0;
  private readonly byPrefix = new Map<ByteString, PrefixGroup>();
  /** Clients that did not read their messages fast enough. All their copies count as outdated. */
  private readonly slow = new Set<TrackedClient>();
  /** Clients that have turned tracking off. They may turn it on again, and then their keys still count. */
  private readonly former = new WeakMap<TrackingConnection, TrackedClient>();

  /** Transactions over several groups that have changed all keys, and of which the clients were told. */
  private readonly knownTransactions: ByteString[] = [];

  private leader = "";
  /** Messages on their way to other cores. */
  private crossing = 0;

  constructor(private readonly scope: TrackingScope) {}

  get clientCount(): number {
    return this.active.size;
  }

  get keyCount(): number {
    return this.readers.size;
  }

  /** Pairs of a key and a client. */
  get itemCount(): number {
    let count = 0;
    for (const clients of this.readers.values()) count += clients.size;
    return count;
  }

  get prefixCount(): number {
    return this.byPrefix.size;
  }

  // ── Clients ───────────────────────────────────────────────────────────────────────────────────────────────────────

  enable(connection: TrackingConnection, mode: TrackingMode, prefixes: readonly ByteString[]): void {
    if (this.active.size === 0) {
      this.leader = this.scope.leader();
      this.scope.listen(true);
    }
    const client =
      connection.tracking ??
      this.former.get(connection) ??
      new TrackedClient(connection, mode, (to, keys) => this.deliver(to, keys));
    client.mode = mode;
    client.isOn = true;
    client.isRedirectBroken = false;
    this.active.add(client);
    connection.tracking = client;
    connection.author = mode.skipsOwn ? (connection.author ?? this.scope.newAuthor()) : undefined;
    if (!mode.broadcasts) return;
    const added = prefixes.length === 0 ? [""] : prefixes;
    client.prefixes = [...client.prefixes, ...added.filter((prefix) => !client.prefixes.includes(prefix))];
    client.prefixesBytes = client.prefixes.reduce((sum, { length }) => sum + 2 * KEY_BYTES + length, 0);
    for (const prefix of client.prefixes) this.groupOf(prefix).clients.add(client);
  }

  private groupOf(prefix: ByteString): PrefixGroup {
    let group = this.byPrefix.get(prefix);
    if (group === undefined) {
      group = { clients: new Set(), changed: new Map() };
      this.byPrefix.set(prefix, group);
    }
    return group;
  }

  disable(connection: TrackingConnection): void {
    const client = connection.tracking;
    if (client === undefined) return;
    connection.tracking = undefined;
    connection.author = undefined;
    this.former.set(connection, client);
    client.isOn = false;
    client.hasCachingChoice = false;
    for (const prefix of client.prefixes) {
      const group = this.byPrefix.get(prefix);
      group?.clients.delete(client);
      if (group?.clients.size === 0) this.byPrefix.delete(prefix);
    }
    client.prefixes = [];
    client.prefixesBytes = 0;
    this.active.delete(client);
    this.slow.delete(client);
    if (this.active.size > 0) return;
    this.forgetAll();
    this.scope.listen(false);
  }

  // ── Commands ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** A command begins. For EXEC, `queued` has the commands of the transaction. */
  begin(
    client: TrackedClient,
    command: Command<never>,
    args: Arguments,
    queued: readonly QueuedCommand[],
  ): void {
    if (readsData(command)) client.begin();
    const isExec = command.name === "exec";
    client.keysOfScript = runsScripts(command) ? this.unreadKeys(client, command, args) : NO_KEYS;
    for (const each of isExec ? queued : [{ command, args }]) this.note(client, each);
    // The choice concerns the next command, or the whole next transaction.
    if (!command.name.startsWith("client|") && command.name !== "multi") client.hasCachingChoice = false;
  }

  /**
   * The script that began last has called no command that reads. As in Redis, its keys then do not count as read. They were
   * noted in advance, because only the node that runs a script knows what it does.
   */
  scriptHasReadNothing(client: TrackedClient): void {
    for (const key of client.keysOfScript) {
      const readers = this.readers.get(key);
      if (readers?.delete(client) === true) this.readersBytes -= READER_BYTES;
      if (readers?.size === 0) this.forget(key, readers);
    }
    client.keysOfScript = NO_KEYS;
  }

  private unreadKeys(client: TrackedClient, { spec }: Command<never>, args: Arguments): ByteString[] {
    const keys = keyPositions(spec, args).map((at) => args.string(at));
    return keys.filter((key) => this.readers.get(key)?.has(client) !== true);
  }

  /** A command has its reply. */
  end(client: TrackedClient, command: Command<never>): void {
    if (readsData(command)) client.end();
  }

  private note(client: TrackedClient, { command, args }: QueuedCommand): void {
    const { broadcasts, optsIn, optsOut } = client.mode;
    if (command.name === "client|caching") client.hasCachingChoice = true;
    if (broadcasts || !(command.isRead || runsScripts(command))) return;
    if ((optsIn && !client.hasCachingChoice) || (optsOut && client.hasCachingChoice)) return;
    for (const at of keyPositions(command.spec, args)) this.remember(client, args.string(at));
    if (readsOpenBucket(command, args)) client.tell([args.string(1)]);
    this.limit();
  }

  private remember(client: TrackedClient, key: ByteString): void {
    const readers = this.readers.get(key);
    if (readers?.has(client) === true) return;
    this.readersBytes += READER_BYTES + (readers === undefined ? KEY_BYTES + key.length : 0);
    if (readers === undefined) this.readers.set(key, new Set([client]));
    else readers.add(client);
  }

  private forget(key: ByteString, readers: ReadonlySet<TrackedClient>): void {
    this.readers.delete(key);
    this.readersBytes -= KEY_BYTES + key.length + readers.size * READER_BYTES;
  }

  private forgetAll(): void {
    this.readers.clear();
    this.readersBytes = 0;
  }

  /** Forgets the oldest keys beyond the limits. Their clients must not rely on them any more. */
  private limit(): void {
    const { settings, maxBytes } = this.scope;
    const maxKeys = settings.trackingTableMaxKeys || Infinity;
    for (const key of this.readers.keys()) {
      if (this.readers.size <= maxKeys && this.readersBytes <= maxBytes) return;
      this.tellReaders(key, undefined);
    }
  }

  // ── Changes ───────────────────────────────────────────────────────────────────────────────────────────────────────

  changed(userKey: ByteString, author: ByteString | undefined): void {
    this.tellReaders(userKey, author);
    for (const [prefix, { changed }] of this.byPrefix)
      if (userKey.startsWith(prefix)) changed.set(userKey, author);
  }

  private tellReaders(key: ByteString, author: ByteString | undefined): void {
    const readers = this.readers.get(key);
    if (readers === undefined) return;
    this.forget(key, readers);
    for (const client of readers) {
      if (!client.isOn || client.mode.broadcasts) continue;
      // The client may have read the key again behind its own change, so it still has to hear of the next one.
      if (isOwn(client, author)) this.remember(client, key);
      else client.tell([key]);
    }
  }

  told(): void {
    for (const { clients, changed } of this.byPrefix.values()) {
      if (changed.size === 0) continue;
      const keys = [...changed.keys()].sort();
      for (const client of clients) {
        const told = keys.filter((key) => !isOwn(client, changed.get(key)));
        if (told.length > 0) client.tell(told);
      }
      changed.clear();
    }
  }

  /**
   * Each group tells of a FLUSHALL. From the first time on, clients read nothing older, because the keys of the other groups are locked. So
   * one message is enough, except for clients that read the data of this node.
   */
  allChanged(transaction?: ByteString): void {
    const known = this.knownTransactions;
    if (transaction !== undefined && known.includes(transaction)) {
      for (const client of this.active) if (client.connection.acceptsStaleReads) client.tell(null);
      return;
    }
    if (transaction !== undefined && known.push(transaction) > MAX_KNOWN_TRANSACTIONS) known.shift();
    this.forgetAll();
    for (const { changed } of this.byPrefix.values()) changed.clear();
    for (const client of this.active) client.tell(null);
  }

  /** The cluster may have another leader, or none (0). While there is none, or after a change, this node may lack changes of keys. */
  leaderIs(leader: string): void {
    if (leader === this.leader) return;
    this.leader = leader;
    if (this.active.size > 0) this.allChanged();
  }

  /** Tells slow clients that they have missed messages, if they have caught up. Call this a few times a second. */
  catchUp(): void {
    for (const client of [...this.slow]) {
      this.slow.delete(client);
      client.tell(null);
    }
  }

  private deliver(client: TrackedClient, keys: Outdated): void {
    const { connection, mode } = client;
    const { redirect } = mode;
    if (!client.isOn) return;
    if (this.slow.has(client)) return;
    const { clients, cores } = this.scope;
    const message = { keys, redirect, protocol: connection.protocol };
    if (redirect === 0) return this.delivered(client, this.push(message, connection));
    if (cores === undefined || clients.has(redirect)) return this.delivered(client, this.push(message));
    if (this.crossing >= MAX_CROSSING) return this.delivered(client, "slow");
    this.crossing++;
    cores.ask({ name: "invalidate", argument: message }, (answers, isComplete) => {
      this.crossing--;
      const found = (answers as readonly Delivery[]).find((answer) => answer !== "absent");
      if (client.isOn) this.delivered(client, found ?? (isComplete ? "absent" : "slow"));
    });
  }

  /** Sends a message to a connection of this node. */
  push({ keys, redirect, protocol }: Redirected, receiver = this.scope.clients.get(redirect)): Delivery {
    if (receiver === undefined) return "absent";
    if (receiver.replies.isOver(this.scope.settings.outputLimitBytes)) return "slow";
    if (receiver.protocol === 3 || (redirect !== 0 && receiver.isSubscribed))
      receiver.push(invalidation(keys, protocol, receiver.protocol));
    return "sent";
  }

  private delivered(client: TrackedClient, delivery: Delivery): void {
    if (delivery === "slow") this.slow.add(client);
    if (delivery !== "absent") return;
    client.isRedirectBroken = true;
    if (client.connection.protocol === 3) client.connection.push(brokenRedirection(client.mode.redirect));
  }
}

function isOwn({ connection }: TrackedClient, author: ByteString | undefined): boolean {
  return author !== undefined && connection.author === author;
}

/** With LATEST, the reply depends on the source of a rule, which the command does not name. So the client must not keep it. */
function readsOpenBucket({ name }: Command<never>, args: Arguments): boolean {
  if (name !== "ts.get" && name !== "ts.range" && name !== "ts.revrange") return false;
  for (let at = 2; at < args.count; at++) if (args.isWord(at, "LATEST")) return true;
  return false;
}

/** Scripts may read all keys that they are given. */
function runsScripts(command: Command<never>): boolean {
  return command.spec.group === "scripting" && (command.mayReplicate || command.isRead);
}

/** A command that waits for data has no reply for long. Messages must not wait for it. */
function readsData(command: Command<never>): boolean {
  return (command.isRead && !command.mayBlock) || command.name === "exec" || runsScripts(command);
}
