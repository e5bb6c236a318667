// Represents a client of another node on the leader, or any client in a transaction. It keeps the state that commands need: database, protocol,
// watched keys, and a place among those who wait for data. The rest of the client stays on its own node, which has admitted each command.
import { assert } from "../../../../base/primitives/index";
import type { ForwardAnswer, ForwardedRequest, NodeReceipts } from "../../../../database/dispatch/index";
import { Invitation } from "../../../../database/kv/index";
import { foundNothing } from "../../blocking/key-wait";
import type { KeyWait } from "../../blocking/key-wait";
import { RUNNING_FUNCTION, RUNNING_FUNCTION_COMMAND } from "../../commands/scripts/function-stats";
import { ALL_OR_NOTHING } from "../../commands/transactions/all-or-nothing";
import { unknownCommand } from "../../dispatch-errors";
import { READPOINT_COMMAND } from "../../keyspace/read-point-command";
import { READPOINT } from "../../keyspace/read-points";
import type { Command } from "../../table/context";
import { leaderRefusalOf } from "../admission/refusals";
import type { Caller, Runner } from "../client";
import type { ClientLoop, ClientParts } from "../client-loop";
import { DetachedClient } from "../detached-client";
import { place, sitesOf } from "../routing/sites";
import { ReplyLog } from "./reply-log";

export class StandIn implements Caller, Runner<ForwardedRequest> {
  readonly mayForward = false;
  readonly client: ClientLoop;
  readonly receipts: ReplyLog | undefined;
  private readonly origin: DetachedClient;
  private invitation: Invitation | undefined;
  /** The number of the last request. */
  private lastNumber = 0;

  /** With `receipts`, the replies to requests with tickets are logged. */
  constructor(
    name: ForwardedRequest["client"],
    parts: Omit<ClientParts, "newCaller">,
    receipts?: NodeReceipts,
  ) {
    this.origin = new DetachedClient(`node-${name.node}:${name.connection}`, {
      ...parts,
      newCaller: () => this,
    });
    const { client } = this.origin;
    const { cores, nodeId, placement } = client.server;
    this.client = client;
    client.homeNode = name.node;
    client.isCountedElsewhere =
      client.placement === placement && (cores !== undefined || name.node === nodeId);
    this.receipts = receipts && new ReplyLog(client, receipts);
  }

  get isClosed(): boolean {
    return this.origin.isClosed;
  }

  get isBusy(): boolean {
    return this.origin.isBusy;
  }

  get isWatching(): boolean {
    return this.client.transaction.watcher !== undefined;
  }

  /** A new stand-in could not take its place. */
  get hasState(): boolean {
    return this.isBusy || this.client.transaction.hasWatched || this.client.endWait !== undefined;
  }

  /** Whether this request is the next one of its client. Others are late, or one before them is missing. */
  expects({ isFirst, number }: ForwardedRequest): boolean {
    return isFirst ? number > this.lastNumber : number === this.lastNumber + 1;
  }

  run(request: ForwardedRequest, done: (outcome: ForwardAnswer) => void): void {
    assert(!this.isClosed && this.expects(request), "a stand-in runs the requests of its client in order");
    const { client, receipts } = this;
    const { server, transaction } = client;
    this.lastNumber = request.number;
    if (request.isFirst) {
      assert(!this.isBusy, "the first request finds nothing under way");
      if (request.watched === "dropped" && (transaction.isOpen || transaction.hasWatched))
        transaction.discard();
      client.database = request.database;
      client.reply.protocol = request.protocol;
      client.author = request.author;
      client.readyKey = request.readyKey;
      // MONITOR has shown such a command when it began to wait.
      client.runsAgain = request.hasWaited || request.readyKey !== undefined;
      client.hasWaited = request.hasWaited;
      client.user = server.access.userOfOtherNode(request.user);
    }
    receipts?.expect(request);
    this.origin.run(request, (outcome) => {
      if (outcome.kind === "answered") server.standInRepliesTotal += outcome.replies;
      done(receipts?.handedBack === request ? { kind: "severalGroups" } : outcome);
    });
  }

  close(): void {
    this.origin.close();
  }

  take(): void {
    const { client } = this;
    const { admission, args } = client;
    client.spansGroups = false;
    const command = client.server.table.resolve(args);
    if (command === undefined) return this.takeFromNode();
    client.lastCommand = command.name;
    // The client's node has answered QUEUED long ago. EXEC checks rights, disk space and read-only shards, and its reply reaches the client.
    const isQueued = client.transaction.isOpen && command.name !== "exec";
    const refusal = isQueued ? undefined : leaderRefusalOf(client, command, args);
    const error = refusal ?? place(client, command);
    if (error === undefined) admission.admit(command);
    else if (refusal === undefined) admission.refuse(command, error);
    else admission.reject(command, error);
  }

  /** Only nodes send these commands. */
  private takeFromNode(): void {
    const { admission, args, router, server } = this.client;
    if (args.isWord(0, "AWAIT")) this.awaitData();
    else if (args.isWord(0, READPOINT)) router.run(READPOINT_COMMAND);
    else if (args.isWord(0, RUNNING_FUNCTION)) router.run(RUNNING_FUNCTION_COMMAND);
    else if (args.isWord(0, ALL_OR_NOTHING.word)) admission.admit(ALL_OR_NOTHING);
    else admission.refuse(server.unknownCommands, unknownCommand(args));
  }

  /** The client's node does the waiting. The stand-in keeps the client's place, and answers its AWAIT when it should send the command again. */
  foundNothing(command: Command, wait: KeyWait, sequence: number): void {
    const { client } = this;
    const { database, evaluator, homeNode, server } = client;
    const { consumerGroup, keys, type } = wait;
    const awaited = { database, keys, type, consumerGroup, sinceMs: evaluator.hlc.nowMs() };
    client.reply.error(foundNothing(wait));
    client.replies.answered(command, sequence, client.life.startedMs);
    // It has tried one key. This group would not hear of data in the others.
    if (client.readyKey !== undefined && (sitesOf(client, command, client.args)?.length ?? 0) > 1)
      return client.endWait?.();
    if (this.invitation?.serves(evaluator, awaited) === true) this.invitation.renew();
    else {
      client.endWait?.();
      this.invitation = new Invitation(evaluator, server.scheduler, homeNode, awaited);
      client.endWait = () => this.endWait();
    }
    // The command has come for one key, while another one may have got data.
    if (client.readyKey !== undefined && keys.length > 1) evaluator.keyWaits.lookAgain(this.invitation);
  }

  private awaitData(): void {
    const { client, invitation } = this;
    const answer = (): void => {
      const readyKey = invitation?.readyKey;
      if (readyKey === undefined) client.reply.ok();
      else client.reply.bulk(readyKey);
      client.replies.answered(client.server.awaits, 0, client.life.startedMs);
    };
    if (invitation === undefined || invitation.isInvited) answer();
    else client.life.wait("blocked", (resume) => invitation.whenInvited(resume), answer);
  }

  private endWait(): void {
    const { invitation } = this;
    this.invitation = undefined;
    this.client.endWait = undefined;
    invitation?.end();
  }

  replying(): void {
    this.receipts?.replied();
  }

  recovers(): boolean {
    const hasTickets = this.receipts?.hasTickets === true;
    // The client's node will ask the next leader which commands have run.
    if (hasTickets) this.close();
    return hasTickets;
  }
}
