// All groups of a transaction, and its coordinator, must reach the same outcome. Replies alone would seldom show a difference.
//
// The home of a transaction remembers its commit for a minute. Some runs shorten that time, and the others check that it is of use.
import { assert } from "../../../src/base/primitives/index";
import { isLater } from "../../../src/database/kv/index";
import type { HlcTime } from "../../../src/database/kv/index";
import type { Attempt } from "../../../src/database/transactions/protocol";
import { nameOf } from "../../../src/database/transactions/group/records";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around, before } from "../hooks";
import type { ShardWorld } from "./shard-world";
import { participantOf } from "./transaction-notes";

/** Ten seconds, on a clock that may run fast. */
const LEADERLESS_MS = 9000;
/** Long enough for a coordinator that has missed an answer, and too short to delay the end of a run. */
const CALM_MEMORY_MS = 1000;

export class OutcomeChecks {
  /** The faults have stopped, and no client waits for a reply. No run waits for that minute then. */
  private isOver = false;
  private readonly outcomes = new Map<string, boolean>();

  constructor(private readonly world: ShardWorld) {}

  watch(process: ClusterProcess): void {
    const { swarm, faults, clients } = this.world;
    if (!swarm.has("forgetful-homes")) this.forbidEarlyUnknown(process);
    const { router } = process.transactions;
    const readAt = new Map<string, HlcTime>();
    around(router, "request", (request, node, group, message, done) => {
      const name = "attempt" in message ? nameOf(message.attempt) : "";
      if (message.kind === "prepare" && readAt.has(name))
        assert(
          !isLater(readAt.get(name)!, message.clock),
          "a transaction's versions are above those that it has read",
        );
      if (message.kind === "abort" || message.kind === "commit")
        this.agree(message.attempt, message.kind === "commit");
      if (message.kind === "finish") this.agree(message.attempt, message.isCommitted);
      request(node, group, message, (outcome) => {
        if (outcome.kind === "rows" && !readAt.has(name)) readAt.set(name, outcome.clock);
        done(outcome);
      });
    });
    process.eachReplica(({ group }) => {
      const { records, recovery } = participantOf(process, group.id);
      around(records, "end", (end, transaction, isCommitted, unfinished) => {
        const sequence = end(transaction, isCommitted, unfinished);
        if (sequence >= 0)
          records["writes"].onCommit(sequence, () => this.agree(transaction.record.attempt, isCommitted));
        return sequence;
      });
      before(records, "prepare", ({ participants }, { locksAll }) => {
        const groups = locksAll && group.id === 1 ? process.placement.all : [];
        assert(
          groups.every((each) => participants.includes(each.group)),
          "a lock of all keys names all groups",
        );
      });
      const { rememberMs } = recovery;
      const get = (): number => {
        this.isOver ||= faults.isCalm && clients.allAnswered;
        // An audit runs transactions, and a balancer may move a leader even at rest.
        if (this.world.isAuditing) return rememberMs;
        // A switch to a standby locks all groups twice. With many groups, it would almost never get every answer.
        if (faults.isCalm && this.world.standby?.isStoppingWrites === true) return CALM_MEMORY_MS;
        return swarm.has("forgetful-homes") || this.isOver ? 0 : rememberMs;
      };
      Object.defineProperty(recovery, "rememberMs", { get });
    });
  }

  private agree(attempt: Attempt, isCommitted: boolean): void {
    assert(
      this.outcomes.get(nameOf(attempt)) !== !isCommitted,
      "an attempt is not both committed and aborted",
    );
    this.outcomes.set(nameOf(attempt), isCommitted);
  }

  /** A coordinator learns the outcome of its transaction, unless a group has no leader for ten seconds. */
  private forbidEarlyUnknown({ server }: ClusterProcess): void {
    const { agenda } = this.world;
    const coordinator = server.coordinator!;
    around(coordinator, "run", (run, command, done, earlier) => {
      const latestMs = agenda.nowMs + LEADERLESS_MS;
      const ended: typeof done = (end) => {
        const mayBeUnknown = this.isOver || agenda.nowMs > latestMs;
        assert(end !== "unknown" || mayBeUnknown, "a transaction has a known outcome");
        done(end);
      };
      return run(command, ended, earlier);
    });
  }
}
