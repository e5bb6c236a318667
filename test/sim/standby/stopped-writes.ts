// The primary during a planned switch. Its clients go on, and so do the faults. Afterwards the switch is cancelled, so that the run can end as usual.
import { assert } from "../../../src/base/index";
import { PlannedSwitch } from "../../../src/cluster/index";
import type { Answer } from "../../../src/peers/index";
import { commandText } from "../checks/history";
import type { Operation } from "../checks/history";
import type { ShardWorld } from "../shards/shard-world";

const RETRY_MS = 50;
/** A stopped cluster stores no script, and refuses only some calls of a script in MULTI. The model knows neither. */
const UNKNOWN_TO_MODEL = { anywhere: /^(SCRIPT|EVALSHA)$/, queued: /^(SCRIPT|EVAL|FCALL|CONFIG)/ };

export class StoppedWrites {
  refused = 0;
  private mayRefuse = false;
  /** The first time that a leader has named as the end of all writes, also if the archive has then been too slow. */
  private endMs = Infinity;
  private resumedStep = Infinity;

  constructor(private readonly world: ShardWorld) {
    const { history, workload } = world;
    const answered = history.answered.bind(history);
    history.answered = (link, operation, reply) => {
      const isAborted = reply === "-EXECABORT" && operation.transaction?.isAborted === false;
      const isRefused = this.mayRefuse && (reply.includes("-READONLY") || isAborted);
      if (isRefused) this.refused++;
      answered(link, operation, isRefused ? "-TRYAGAIN" : reply);
    };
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
      queued: without(UNKNOWN_TO_MODEL.queued, workload.queued),
    });
  }

  /** Resolves with the time that the standby must reach. */
  async stop(cluster: string): Promise<number> {
    this.mayRefuse = true;
    this.world.clients.hurry(300);
    const stop = (plan: PlannedSwitch): Promise<Answer<{ momentMs: number }>> => {
      const awaitArchive = PlannedSwitch.prototype["awaitArchive"].bind(plan);
      plan["awaitArchive"] = (momentMs) => {
        this.world.note(`writes have ended at ${momentMs}`);
        this.endMs = Math.min(this.endMs, momentMs);
        return awaitArchive(momentMs);
      };
      return plan.stopWrites({ cluster });
    };
    return (await this.ask(stop)).momentMs;
  }

  async resume(): Promise<void> {
    this.resumedStep = this.world.agenda.step;
    await this.ask((plan) => plan.resumeWrites());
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
      const leader = this.world.processes.find(({ evaluator }) => evaluator.available);
      const answer = await new Promise<Answer<T> | undefined>((resolve) => {
        if (leader === undefined) return resolve(undefined);
        leader.life.whenDead(() => resolve(undefined));
        const serve = async () => resolve(await call(leader.peers.administered.plannedSwitch));
        leader.life.post(0, () => agenda.begin(serve), "clients");
      });
      if (answer !== undefined && "value" in answer) return answer.value;
      await new Promise<void>((resolve) => agenda.after(RETRY_MS, resolve));
    }
  }
}
