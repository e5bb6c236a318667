// Lets this node's groups take part in rounds (kv/rounds/), and carries the one question that their recovery needs: has a group logged its part?
import { Layout } from "../../../base/primitives/index";
import type { CallHandler, PeerCalls, PeerService } from "../../../database/dispatch/index";
import { FIRST_TIME, PART_NAME } from "../../../database/kv/index";
import type { PartAnswer, PartName, RoundServices, Site } from "../../../database/kv/index";
import type { RaftGroup } from "../../../raft/host/index";
import type { Surroundings } from "../surroundings";

const QUESTION = PART_NAME.format(1);
const ANSWER = Layout.of({
  isLogged: Layout.flag,
  clock: Layout.of({ ms: Layout.u48, counter: Layout.u16 }),
}).format(1);
const ANSWER_TIMEOUT_MS = 2000;
/** The partner usually has lost its leader, too, and elects one within this time. */
const LONG_WAIT_MS = 3000;

export const ROUND_SERVICE: PeerService<PartName | undefined, PartAnswer | undefined> = {
  name: "round",
  codec: {
    encodeInput: (part) => QUESTION.toMessage(part!),
    decodeInput: (bytes) => QUESTION.ofMessage(bytes),
    encodeOutput: (answer) => ANSWER.toMessage(answer!),
    decodeOutput: (bytes) => ANSWER.ofMessage(bytes),
  },
};

export interface RoundQuestionsOptions extends Pick<Surroundings, "logger" | "scheduler"> {
  readonly calls: PeerCalls;
  /** Not the node's own replica: one that has left its group names an old leader for good. */
  readonly siteOf: (group: number) => Site | undefined;
  readonly isRemoved: (group: number) => boolean;
}

export class RoundQuestions {
  private isStopped = false;

  constructor(private readonly options: RoundQuestionsOptions) {}

  servicesOf(raft: RaftGroup): RoundServices {
    return {
      get voters() {
        return raft.voterNodes;
      },
      renewTerm: () => raft.renewTerm(),
      ask: (part, done) => this.ask(raft.id, part, done),
    };
  }

  readonly serve: CallHandler<PartName | undefined, PartAnswer | undefined> = (part, done) => {
    const evaluator = part && this.options.siteOf(part.group)?.evaluator;
    if (part === undefined || evaluator === undefined || this.isStopped) done(undefined);
    else evaluator.leadership.tellOfPart(part, done);
  };

  /** Call this before the storage is closed. */
  stop(): void {
    this.isStopped = true;
  }

  private ask(asker: number, part: PartName, done: (answer: PartAnswer) => void): () => void {
    const { calls, logger, scheduler, siteOf } = this.options;
    let isWanted = true;
    const cancelWarning = scheduler.after(LONG_WAIT_MS, () => {
      if (this.isStopped) return;
      logger.warn(
        { group: asker, awaitedGroup: part.group },
        "a shard serves nothing until another one has a leader, because a write over both is undecided",
      );
    });
    const askOnce = (): void => {
      if (!isWanted || this.isStopped) return;
      this.askLeader(part, (answer) => {
        if (answer === undefined) return void calls.changes.beforeRetry(siteOf(part.group), askOnce);
        cancelWarning();
        scheduler.atTurnEnd("evaluate", () => isWanted && !this.isStopped && done(answer));
      });
    };
    scheduler.atTurnEnd("evaluate", askOnce);
    return () => {
      isWanted = false;
      cancelWarning();
    };
  }

  private askLeader(part: PartName, done: (answer: PartAnswer | undefined) => void): void {
    const { calls, isRemoved, siteOf } = this.options;
    // A group is not removed while a committed round with it is pending anywhere (removal-checks.ts).
    if (isRemoved(part.group)) return done({ isLogged: false, clock: FIRST_TIME });
    const site = siteOf(part.group);
    if (site === undefined || site.leader === 0) return done(undefined);
    if (site.leader === calls.self.node) return this.serve(part, done, calls.self);
    const call = { service: ROUND_SERVICE, input: part, timeoutMs: ANSWER_TIMEOUT_MS, whileLeading: site };
    calls.send(site.leader, call, (reached) =>
      done(typeof reached === "string" ? undefined : reached.output),
    );
  }
}
