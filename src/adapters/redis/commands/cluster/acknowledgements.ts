// WAIT and WAITAOF: how many members have a client's earlier writes on disk.
//
// A write is on disk at a majority when its reply leaves, so these commands only count further members. Only the leader of a group knows
// what its members have synced. So the client's node asks every other node that leads a group:
//
//   SET a     in a group that this node leads       both other members have it
//   SET b     in a group that node 2 leads          node 2 answers that one other member has it
//   WAIT      1, the lowest count
import type { Steps } from "../../../../kv/index";
import { encodeCommand } from "../../../../resp/index";
import { earlierCommandsEnded } from "../../connection/earlier-commands";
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
import type { AskingClient } from "../../forwarding/command-forwarder";
import { writeReply } from "../nested-replies";

type WaitContext = ContextWith<
  "inputEnded" | "isClosing" | "isStandIn" | "replies" | "unblock",
  "clock" | "forwarder" | "placement" | "scheduler" | "topology"
> & { readonly connection: AskingClient };

/** How often the members' progress is looked at. */
const POLL_MS = 5;
/** Timers count in 31 bits. */
const LONGEST_WAIT_MS = 2 ** 30;
/** Another leader that did not answer is asked again after this time. */
const ASK_AGAIN_MS = 100;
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
  const { scheduler, clock } = server;
  if (connection.transaction.isRunning) return new OwnCount(server).value;

  // The batch of a write gets its log index when it is sealed, and `commitIndex` covers it when it is committed.
  yield* earlierCommandsEnded(connection);
  const own = new OwnCount(server);
  const others = connection.isStandIn ? undefined : new OtherCounts(context, ["WAIT", wanted, timeoutMs]);
  const wait: { endedBy?: "time" | "error" } = {};
  const endMs = timeoutMs < LONGEST_WAIT_MS ? Number(timeoutMs) : LONGEST_WAIT_MS;
  const cancel = timeoutMs === 0n ? undefined : scheduler.after(endMs, () => void (wait.endedBy = "time"));
  connection.unblock = (withError) => void (wait.endedBy = withError ? "error" : "time");
  let graceMs = LAST_ANSWERS_MS;
  try {
    for (;;) {
      others?.ask(clock.monotonicMs());
      const count = Math.min(own.value, others?.value ?? Infinity);
      if (wait.endedBy === "error") return ERR_UNBLOCKED;
      const isLate = wait.endedBy === "time" && (graceMs -= POLL_MS) < 0;
      const isKnown = others?.areComplete !== false;
      if (isKnown && (BigInt(count) >= wanted || wait.endedBy === "time")) return count;
      if (isLate || connection.inputEnded || connection.isClosing) return Math.min(count, majorityOf(server));
      yield (resume) => void scheduler.after(POLL_MS, resume);
    }
  } finally {
    cancel?.();
    connection.unblock = undefined;
  }
}

/** Another node believes that this one leads a group, and asks what the members have synced. */
function isAskedInVain({ connection, server }: WaitContext): boolean {
  return connection.isStandIn && server.topology.view.ledGroups.length === 0;
}

/** Every write that was answered is on a majority, this leader included. */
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
  private readonly counts = new Map<number, { count: number | undefined; askAgainMs: number }>();
  private readonly command: Buffer;

  constructor(
    private readonly context: WaitContext,
    words: readonly (string | bigint)[],
  ) {
    this.command = encodeCommand(words.map(String));
  }

  private get leaders(): readonly number[] {
    const { forwarder, placement } = this.context.server;
    const targets = placement.all.flatMap(({ leader }) => forwarder?.targetOf(leader) ?? []);
    return [...new Set(targets)];
  }

  /** Sends the question to leaders that were not asked yet. */
  ask(nowMs: number): void {
    const { connection, server } = this.context;
    for (const node of this.leaders) {
      const known = this.counts.get(node);
      if (known !== undefined && (known.count !== undefined || nowMs < known.askAgainMs)) continue;
      const asked = { count: undefined as number | undefined, askAgainMs: Infinity };
      this.counts.set(node, asked);
      server.forwarder?.ask(node, connection, this.command, (reply) => {
        const count = /^:([0-9]+)\r\n$/.exec(reply?.toString("latin1") ?? "")?.[1];
        if (count === undefined) asked.askAgainMs = server.clock.monotonicMs() + ASK_AGAIN_MS;
        else asked.count = Number(count);
      });
    }
  }

  /** Every group has a leader, and all of them have answered. */
  get areComplete(): boolean {
    const { placement } = this.context.server;
    const isLed = placement.all.every(({ leader }) => leader !== 0);
    return isLed && this.leaders.every((node) => this.counts.get(node)?.count !== undefined);
  }

  get value(): number {
    return Math.min(...this.leaders.map((node) => this.counts.get(node)?.count ?? Infinity));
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

/** WAITAOF numlocal numreplicas timeout: this node's own log always has the writes. */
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
