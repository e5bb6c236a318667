// The primary during a planned switch. Its clients go on, and so do the faults. Afterwards the switch is cancelled by force, so that the run can end as usual.
import { assert } from "../../../src/base/primitives/index";
import { PlannedSwitch } from "../../../src/cluster/control/index";
import type { Stopped } from "../../../src/cluster/control/archive/planned-switch";
import type { Answer } from "../../../src/cluster/peers/index";
import { commandText } from "../checks/history";
import type { Operation } from "../checks/history";
import { around } from "../hooks";
import { stepsOf } from "../reference/steps";
import type { ShardWorld } from "../shards/shard-world";

const RETRY_MS = 50;
/** A stopped cluster stores no script, and refuses only some calls of a script in MULTI. The model knows neither. */
const UNKNOWN_TO_MODEL = { anywhere: /^(SCRIPT|EVALSHA)$/, queued: /^(SCRIPT|EVAL|FCALL|CONFIG)/ };

const READS =
  /^(GET|HGET|HGETALL|SISMEMBER|SMEMBERS|ZSCORE|ZRANK|ZRANGE|LINDEX|EXISTS|LLEN|HLEN|SCARD|ZCARD)$/;

/** Whether each step of a script was a read, was skipped or was refused. */
function hasOnlyRead({ words }: Operation, reply: string): boolean {
  if (words[0] !== "EVAL" || !reply.startsWith("(")) return false;
  const replies = reply.slice(1, -1).split("; ");
  return stepsOf(words).every(
    (step, at) => READS.test(step.words[0]!) || ["skipped", "-READONLY"].includes(replies[at]!),
  );
}

export class StoppedWrites {
  refused = 0;
  private mayRefuse = false;
  /** The first time that a leader has named as the end of all writes, also if the archive has then been too slow. */
  private endMs = Infinity;
  private resumedStep = Infinity;

  constructor(private readonly world: ShardWorld) {
    const { history, commands: workload } = world;
    world.workload.areScriptsStored = false;
    around(history, "answered", (answered, link, operation, reply) => {
      const isAborted = reply === "-EXECABORT" && operation.transaction?.isAborted === false;
      const isRefused =
        this.mayRefuse && (reply.includes("-READONLY") || reply === "-UNBLOCKED" || isAborted);
      if (isRefused) this.refused++;
      // It may share its batch with a write, or with an expiry.
      if (isRefused && operation.order !== undefined && hasOnlyRead(operation, reply))
        Object.defineProperty(operation, "order", { value: { ...operation.order, wrote: false } });
      answered(link, operation, isRefused ? "-TRYAGAIN" : reply);
    });
    const without =
      (unknown: RegExp, generate: typeof workload.command): typeof generate =>
      (random, value) => {
        for (;;) {
          const words = generate(random, value);
          if (!unknown.test(words[0]!)) return words;
        }
      };
    Object.assign(workload, {
      command: without(UNKNOWN_TO_MODEL.anywhere, workload.command),
      queued: without(UNKNOWN_TO_MODEL.queued, workload.queued!),
    });
  }

  async stop(cluster: string): Promise<Stopped> {
    this.mayRefuse = true;
    this.world.clients.hurry(300);
    const stop = (plan: PlannedSwitch): Promise<Answer<Stopped>> => {
      const awaitArchive = PlannedSwitch.prototype["awaitArchive"].bind(plan);
      plan["awaitArchive"] = (momentMs) => {
        this.world.note(`writes have ended at ${momentMs}`);
        this.endMs = Math.min(this.endMs, momentMs);
        return awaitArchive(momentMs);
      };
      return plan.stopWrites({ cluster, willHandOver: true });
    };
    return this.ask(stop);
  }

  async handOver(attempt: number, ticket: string): Promise<void> {
    await this.ask((plan) => plan.handOver({ attempt, ticket }));
  }

  /** The standby is promoted. */
  async checkCancelFails(): Promise<void> {
    await this.ask(async (plan) => {
      const answer = await plan.cancel({});
      assert("refusal" in answer, "a switch that has ended is not cancelled");
      return answer.refusal.reason.includes("--force") ? { value: undefined } : answer;
    });
  }

  async resume(): Promise<void> {
    this.resumedStep = this.world.agenda.step;
    await this.ask((plan) => plan.cancel({ isForced: true }));
  }

  /** A promotion usually gets some more of the log than it needs. That would hide a write which is only a little late. */
  check(writers: readonly Operation[]): void {
    for (const each of writers.filter(({ returned }) => returned < this.resumedStep)) {
      this.world.trace.step = each.returned;
      assert(
        (each.nowMs ?? 0) <= this.endMs,
        `writes end at ${this.endMs}, but #${each.id} has run at ${each.nowMs}: ${commandText(each)}`,
      );
    }
  }

  /** Repeats a call on the leader of group 1 until it succeeds. */
  private async ask<T>(call: (plan: PlannedSwitch) => Promise<Answer<T>>): Promise<T> {
    const { agenda } = this.world;
    for (;;) {
      const { leader } = this.world;
      const answer = await leader?.life.call(() => call(leader.peers.administered.plannedSwitch));
      if (answer !== undefined && "value" in answer) return answer.value;
      await agenda.sleep(RETRY_MS);
    }
  }
}
