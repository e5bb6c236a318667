// A client command whose keys lie in several groups. Its transaction runs it on an evaluator over all these groups
// (transactions/). A stand-in runs it there, as for the command of another node's client. So it can run several times, and
// the client sees only the last reply.
import { assert } from "../../../../base/primitives/index";
import type { Span } from "../../../../base/primitives/index";
import type { Evaluator } from "../../../../database/kv/index";
import type { ForwardAnswer, ForwardedRequest } from "../../../../database/dispatch/index";
import type {
  TransactionCommand,
  TransactionEnd,
  TransactionKey,
} from "../../../../database/transactions/index";
import { encodeCommand } from "../../../../formats/resp/index";
import { waitOfReply } from "../../blocking/key-wait";
import type { RemoteWait } from "../../blocking/key-wait";
import { Replay } from "../../scripting/replay";
import { keyPositions } from "../../table/command-keys";
import type { QueuedCommand } from "../transaction-state";
import type { Command, CommandContext } from "../../table/context";
import { keysOf, namedKeys } from "../routing/sites";
import { encodeArguments, requestOf } from "../forwarding/command-forwarder";
import type { Client, Runner } from "../client";

type Reply = Extract<ForwardAnswer, { kind: "answered" }>;

const EXEC = encodeCommand(["EXEC"]);

export class SpanningCommand implements TransactionCommand {
  readonly keys: readonly TransactionKey[];
  private standIn: Runner<ForwardedRequest> | undefined;
  private outcome: ForwardAnswer | undefined;
  readonly mayBeDeclined: boolean;
  /** The commands that run between MULTI and EXEC. Undefined for a single one. */
  readonly queued: readonly QueuedCommand<CommandContext>[] | undefined;
  private replay: Replay | undefined;
  /** That of the last run. Each attempt has its own. */
  private evaluator: Evaluator | undefined;

  constructor(
    private readonly client: Client,
    private readonly command: Command,
    /** The commands of a shared transaction. `command` is the first of them, or their EXEC. */
    private readonly together?: readonly QueuedCommand<CommandContext>[],
    readonly locksFirst = false,
  ) {
    const { database, transaction } = client;
    this.mayBeDeclined = together !== undefined;
    this.keys =
      together?.flatMap((each) => namedKeys(each.command, each.args, database)) ?? keysOf(client, command);
    if (command.spec.name === "exec") this.queued = together ?? transaction.queued;
    else this.queued = together?.length === 1 ? undefined : together;
  }

  run(evaluator: Evaluator, replied: () => void): void {
    const { client, queued, together } = this;
    const words = queued === undefined ? encodeArguments(together?.[0]!.args ?? client.args) : EXEC;
    const name = { node: client.server.nodeId, process: 0, connection: client.id };
    const request = requestOf(client, { queued, command: words, count: 1 }, name, 1);
    const { server } = client;
    this.replay ??= new Replay(server.clock, server.random);
    if (evaluator !== this.evaluator) this.replay.beginAttempt();
    this.evaluator = evaluator;
    server.scripts.interrupted.delete(this.replay);
    const standIn = server.standInOn(evaluator, client.id);
    standIn.client.replay = this.replay;
    this.standIn = standIn;
    standIn.run(request, (outcome) => {
      // The run was dropped.
      if (this.standIn !== standIn) return;
      this.outcome = outcome;
      replied();
    });
  }

  /** The keys for which the last run waits. */
  get wait(): RemoteWait | undefined {
    return this.outcome?.kind === "answered" ? waitOfReply(this.outcome.reply) : undefined;
  }

  /** A script is known by its first key, and by the number of its keys. */
  get kind(): string | undefined {
    const { command, keys, together } = this;
    const [key] = keys;
    if (key === undefined || this.mayWait) return undefined;
    const count =
      together === undefined
        ? keys.length
        : keyPositions(together[0]!.command.spec, together[0]!.args).length;
    return `${command.name} ${count} ${key.database} ${key.userKey}`;
  }

  get span(): Span | undefined {
    return this.client.trace?.span;
  }

  get mayWait(): boolean {
    return this.command.mayBlock && this.together === undefined;
  }

  get mustWait(): boolean {
    return this.mayWait && this.wait !== undefined;
  }

  drop(): void {
    const { replay, standIn } = this;
    this.standIn = undefined;
    this.outcome = undefined;
    standIn?.close();
    if (replay !== undefined && replay.scripts.size > 0) this.client.server.scripts.interrupted.add(replay);
  }

  /** Call this when the transaction has ended. Returns the reply, or else `end`. */
  finish<End extends TransactionEnd | "refused">(end: End): Reply | Exclude<End, "committed"> {
    const answer = end === "committed" ? this.takeReply() : (end as Exclude<End, "committed">);
    if (this.replay !== undefined) this.client.server.scripts.interrupted.delete(this.replay);
    this.replay = undefined;
    return answer;
  }

  /** The reply of the last run, which is true now. */
  private takeReply(): Reply {
    const { outcome } = this;
    this.drop();
    assert(outcome?.kind === "answered", "a transaction ends with the reply of its command");
    return outcome;
  }
}
