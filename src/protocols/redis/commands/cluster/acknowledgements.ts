// WAIT and WAITAOF: how many members have a client's earlier writes on disk.
//
// A write is on disk at a majority when its reply leaves, so these commands only count further members. Only the leader of a group knows
// what its members have synced. So the client's node asks every other node that leads a group:
//
//   SET a     in a group that this node leads       both other members have it
//   SET b     in a group that node 2 leads          node 2 answers that one other member has it
//   WAIT      1, the lowest count
import type { Steps } from "../../../../database/kv/index";
import { encodeCommand } from "../../../../formats/resp/index";
import { earlierCommandsEnded } from "../../path/routing/earlier-commands";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import {
  ERR_NOT_INTEGER,
  ERR_NOT_POSITIVE,
  ERR_TIMEOUT_NEGATIVE,
  ERR_TIMEOUT_NOT_INTEGER,
  ERR_UNBLOCKED,
  ERR_WAITAOF_LOCAL,
} from "../../errors";
import type { ContextWith } from "../../table/context";
import type { AskingClient } from "../../path/forwarding/command-forwarder";
import { writeReply } from "../nested-replies";

type WaitContext = ContextWith<
  "inputEnded" | "isClosing" | "homeNode" | "replies" | "unblock",
  "forwarder" | "leaderWaits" | "placement" | "scheduler" | "topology"
> & { readonly connection: AskingClient };

/** The progress of this node's followers is no event. New leaders, and the answers of other leaders, are. */
const POLL_MS = 5;
/** Timers count in 31 bits. */
const LONGEST_WAIT_MS = 2 ** 30;
/** Other leaders answer at the end of the wait, too. This is the time that their last answers may take. */
const LAST_ANSWERS_MS = 500;

/**
 * Waits until `wanted` members have all earlier writes of the client, or until the time in argument `timeoutAt` has
 * passed; 0 means for ever. Returns how many have them, or the error to reply with. Within a transaction it does not wait.
 */
function* synced(context: WaitContext, wanted: bigint, timeoutAt: number): Steps<number | string> {
  const { args, connection, server } = context;
  const timeoutMs = args.bigInteger(timeoutAt);
  if (timeoutMs === undefined) return ERR_TIMEOUT_NOT_INTEGER;
  if (timeoutMs < 0n) return ERR_TIMEOUT_NEGATIVE;
  const { scheduler, leaderWaits } = server;
  if (connection.transaction.isRunning) return new OwnCount(server).value;

  // The batch of a write gets its log index when it is sealed, and `commitIndex` covers it when it is committed.
  yield* earlierCommandsEnded(connection);
  const own = new OwnCount(server);
  const wait: { endedBy?: "time" | "error"; isLate?: true; resume?: (() => void) | undefined } = {};
  const wake = (): void => scheduler.atTurnEnd("evaluate", () => wait.resume?.());
  const others =
    connection.homeNode !== undefined
      ? undefined
      : new OtherCounts(context, ["WAIT", wanted, timeoutMs], wake);
  let cancelGrace: (() => void) | undefined;
  const end = (withError: boolean): void => {
    wait.endedBy = withError ? "error" : "time";
    cancelGrace ??= scheduler.after(LAST_ANSWERS_MS, () => {
      wait.isLate = true;
      wake();
    });
    wake();
  };
  const endMs = timeoutMs < LONGEST_WAIT_MS ? Number(timeoutMs) : LONGEST_WAIT_MS;
  const cancel = timeoutMs === 0n ? undefined : scheduler.after(endMs, () => end(false));
  connection.unblock = end;
  try {
    for (;;) {
      others?.ask();
      const count = Math.min(own.value, others?.value ?? Infinity);
      if (wait.endedBy === "error") return ERR_UNBLOCKED;
      const isKnown = others?.areComplete !== false;
      if (isKnown && (BigInt(count) >= wanted || wait.endedBy === "time")) return count;
      if (wait.isLate === true || connection.inputEnded || connection.isClosing)
        return Math.min(count, majorityOf(server));
      yield (resume) => {
        wait.resume = (): void => {
          wait.resume = undefined;
          cancelPause();
          resume();
        };
        const cancelPause = leaderWaits.changes.next(wait.resume, own.value < wanted ? POLL_MS : undefined);
      };
    }
  } finally {
    cancel?.();
    cancelGrace?.();
    connection.unblock = undefined;
  }
}

/** Another node believes that this one leads a group, and asks what the members have synced. */
function isAskedInVain({ connection, server }: WaitContext): boolean {
  return connection.homeNode !== undefined && server.topology.view.ledGroups.length === 0;
}

/** Every write that was answered is on a majority. */
function majorityOf({ placement, topology }: WaitContext["server"]): number {
  const copies = placement.all.map(
    ({ group }) => placement.nodesOf?.(group)?.voters.length ?? topology.view.members.length,
  );
  return Math.floor(Math.min(...copies) / 2);
}

/** How many other members have everything that is committed now in the groups that this node leads. */
class OwnCount {
  /** Log indexes by group. */
  private readonly targets: ReadonlyMap<number, number>;

  constructor(private readonly server: WaitContext["server"]) {
    const { ledGroups } = server.topology.view;
    this.targets = new Map(ledGroups.map(({ group, commitIndex }) => [group, commitIndex]));
  }

  /** No member limits the count while this node leads nothing. */
  get value(): number {
    const { view } = this.server.topology;
    const counts = view.ledGroups.map(({ group, syncedIndexes }) => {
      const target = this.targets.get(group) ?? 0;
      return [...syncedIndexes.values()].filter((index) => index >= target).length;
    });
    return Math.min(view.members.length - 1, ...counts);
  }
}

/** The counts of the other nodes that lead groups. The client's writes may be in any group. */
class OtherCounts {
  /** By node. Undefined until it has answered. */
  private readonly counts = new Map<number, number | undefined>();
  private readonly command: Buffer;

  constructor(
    private readonly context: WaitContext,
    words: readonly (string | bigint)[],
    private readonly changed: () => void,
  ) {
    this.command = encodeCommand(words.map(String));
  }

  private get leaders(): readonly number[] {
    const { forwarder, placement } = this.context.server;
    const targets = placement.all.flatMap(({ leader }) => forwarder?.targetOf(leader) ?? []);
    return [...new Set(targets)];
  }

  /** Sends the question to leaders that were not asked yet. */
  ask(): void {
    const { connection, server } = this.context;
    for (const node of this.leaders) {
      if (this.counts.has(node)) continue;
      this.counts.set(node, undefined);
      server.forwarder?.callStandIn(node, connection, this.command, (reply) => {
        const count = /^:([0-9]+)\r\n$/.exec(reply?.toString("latin1") ?? "")?.[1];
        if (count === undefined) return this.askAgain(node);
        this.counts.set(node, Number(count));
        this.changed();
      });
    }
  }

  private askAgain(node: number): void {
    this.context.server.leaderWaits.changes.beforeRetry(undefined, () => {
      this.counts.delete(node);
      this.changed();
    });
  }

  /** Every group has a leader, and all of them have answered. */
  get areComplete(): boolean {
    const { placement } = this.context.server;
    const isLed = placement.all.every(({ leader }) => leader !== 0);
    return isLed && this.leaders.every((node) => this.counts.get(node) !== undefined);
  }

  get value(): number {
    return Math.min(...this.leaders.map((node) => this.counts.get(node) ?? Infinity));
  }
}

/** WAIT numreplicas timeout */
export function* wait(context: WaitContext): Steps {
  const { args, reply } = context;
  if (isAskedInVain(context)) return reply.error(ERR_NOT_PROPOSED);
  const wanted = args.bigInteger(1);
  if (wanted === undefined) return reply.error(ERR_NOT_INTEGER);
  const count = yield* synced(context, wanted, 2);
  if (typeof count === "string") reply.error(count);
  else reply.integer(count);
}

/** WAITAOF numlocal numreplicas timeout: an answered write is always on a majority of disks, so the local count is 1. */
export function* waitaof(context: WaitContext): Steps {
  const { args, reply } = context;
  const local = args.bigInteger(1);
  const wanted = args.bigInteger(2);
  if (local === undefined || wanted === undefined) return reply.error(ERR_NOT_INTEGER);
  if (local < 0n || local > 1n) return reply.error(ERR_WAITAOF_LOCAL);
  if (wanted < 0n) return reply.error(ERR_NOT_POSITIVE);
  const count = yield* synced(context, wanted, 3);
  if (typeof count === "string") reply.error(count);
  else writeReply(reply, [1, count]);
}
