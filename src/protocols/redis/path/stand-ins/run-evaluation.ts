// Evaluates the runs of one shared request. Each command runs at once, or is declined. So no client waits for the lock or the disk of another.
//
// A run follows the rules of a stand-in (reply-log.ts), but needs no state beyond its request:
//
// - A command with effects logs its record as a receipt in the group of the run's ticket, with the earlier records of the run that no receipt
//   has yet. So the answer to an inquiry has the same format as the lost one, and the commands after its last record may run again.
// - Once the run rests on uncommitted effects, the batch of a command in another group joins that of the ticket's group. So
//   the commands take effect in their order, and no receipt is committed without the effects that it tells of.
import { textOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { MAX_RECEIPT_BYTES } from "../../../../database/dispatch/index";
import type { Receipts, Sender } from "../../../../database/dispatch/index";
import type { Evaluator, Site } from "../../../../database/kv/index";
import { leaderRefusalOf } from "../admission/refusals";
import type { ClientLoop } from "../client-loop";
import { ledSitesOf } from "../routing/led-groups";
import { ENOUGH_ANSWER_BYTES } from "../detached-client";
import { enter, place } from "../routing/sites";
import type { Command } from "../../table/context";
import { LOST_REPLY, MAX_UNLOGGED_BYTES, isFinal } from "./reply-log";
import { Message } from "../forwarding/shared-messages";

/** A ticket whose runs may write. */
export interface Writes {
  readonly site: Site;
  readonly receipts: Receipts;
  readonly sender: Sender;
  readonly id: number;
}

export class RunEvaluation {
  /** The records of the runs without a ticket, and of the others. */
  readonly reads = new Message();
  readonly writes = new Message();
  hasReads = false;
  /** The answer to the writes waits for one batch of each of these groups. */
  readonly awaited: { readonly source: Evaluator; sequence: number }[] = [];
  /** They had their leases after the request had arrived. */
  private readonly current: Evaluator[] = [];
  /** Receipts are numbered, because a run may have several. */
  private receiptCount = 0;
  // The present run.
  private position = 0;
  private ticket: Writes | undefined;
  /** Where its records begin that no receipt has. */
  private unloggedAt = 0;
  /** One of its replies waits for a commit. So its reads must see uncommitted effects. */
  private isGated = false;

  constructor(readonly client: ClientLoop) {}

  /** The commands of the run at `position` follow. Without a ticket, they may only read. */
  begin(position: number, ticket: Writes | undefined): void {
    this.position = position;
    this.ticket = ticket;
    this.unloggedAt = this.writes.length;
    this.isGated = false;
    this.hasReads ||= ticket === undefined;
  }

  /** Takes the command in the connection's `args`. Returns false if it is declined. */
  take(): boolean {
    const { client, ticket } = this;
    const { args, reply, server, transaction } = client;
    const command = server.table.resolve(args);
    if (command === undefined || !this.admits(command)) return false;
    reply.rollback(0);
    if (command.spec.name === "multi") {
      transaction.open();
      return true;
    }
    if (transaction.isOpen && transaction.queue(command, args, reply)) return !transaction.isAborted;
    if (place(client, command) !== undefined) return false;
    const sites = client.spansGroups ? ledSitesOf(client, command, ticket?.site) : undefined;
    if (sites !== undefined) enter(client, sites[0]!);
    else if (client.spansGroups) return false;
    return this.isReady(client.site) && this.run(command, sites);
  }

  await(source: Evaluator, sequence: number): void {
    for (const batch of this.awaited) {
      if (batch.source !== source) continue;
      batch.sequence = Math.max(batch.sequence, sequence);
      return;
    }
    this.awaited.push({ source, sequence });
  }

  private admits(command: Command): boolean {
    const { client, reads, writes } = this;
    const { args, server, transaction } = client;
    if (
      !command.isPipelined &&
      !command.mayBlock &&
      command.spec.name !== (transaction.isOpen ? "exec" : "multi")
    )
      return false;
    if (
      !command.isRead &&
      (this.ticket === undefined || writes.length - this.unloggedAt > MAX_UNLOGGED_BYTES)
    )
      return false;
    // Only a client's own stand-in tells monitors of its commands, and waits for the end of a pause.
    if (!server.monitors.isEmpty || server.pause.holds(command, transaction)) return false;
    if (reads.length + writes.length >= ENOUGH_ANSWER_BYTES) return false;
    return (
      leaderRefusalOf(client, command, args) === undefined &&
      (command.hasFixedKeys || !this.isNewScript(command))
    );
  }

  /** The reply to the first EVAL of a script waits until all nodes know the script. */
  private isNewScript({ name }: Command): boolean {
    const { args, server } = this.client;
    if (name !== "eval" && name !== "eval_ro") return false;
    const script = server.scripts.scriptOf(args.string(1));
    return typeof script !== "string" && server.scripts.known(script.name) === undefined;
  }

  /** The further groups of a command are checked when they enter its evaluation. */
  private isReady({ evaluator }: Site): boolean {
    if (evaluator?.available !== true || !this.hasLease(evaluator)) return false;
    const host = this.ticket?.receipts.evaluator;
    if (host === undefined) return true;
    if (evaluator.busy || evaluator.congested) return false;
    return evaluator === host || (host.mayJoin(evaluator) && !host.congested);
  }

  private hasLease(evaluator: Evaluator): boolean {
    if (this.current.includes(evaluator)) return true;
    if (!evaluator.isCurrent) return false;
    this.current.push(evaluator);
    return true;
  }

  private run(command: Command, sites: readonly Site[] | undefined): boolean {
    const { client, isGated, ticket } = this;
    const { evaluator, reply, router, server } = client;
    client.lastCommand = command.name;
    if (!command.isShort) server.accounting.settle(client);
    if (!router.evaluation.runAtOnce(command, evaluator, command.isRead && !isGated, sites)) return false;
    const records = ticket === undefined ? this.reads : this.writes;
    const start = records.length;
    records.appendRecord(this.position, reply.memory, reply.length);
    if (ticket !== undefined && evaluator.activeSession.fits) this.log(command, ticket, start);
    const sequence = evaluator.finish();
    if (sequence < 0 || (sequence > 0 && ticket === undefined)) {
      records.length = start;
      return false;
    }
    if (sequence > 0) {
      this.isGated = true;
      this.await(evaluator, sequence);
    }
    server.accounting.watcher?.ran(command, client.args, client.database);
    server.accounting.answered(client, command, 0, true);
    if (evaluator.keyWaits.hasReady) evaluator.keyWaits.serve();
    return true;
  }

  /** The command's evaluation is about to finish, and its record begins at `start`. A read may have deleted an expired key, but it can run again. */
  private log(command: Command, { id, receipts, sender }: Writes, start: number): void {
    const { evaluator } = this.client;
    const host = receipts.evaluator;
    if (evaluator !== host && (this.isGated || !isFinal(evaluator))) host.join(evaluator);
    if (this.isGated) evaluator.joinOthers();
    if (command.isRead || !evaluator.activeSession.hasWritten) return;
    const { bytes, length } = this.writes;
    const reply =
      length - start <= MAX_RECEIPT_BYTES
        ? textOf(bytes, this.unloggedAt, length)
        : textOf(bytes, this.unloggedAt, start) + lostRecord(this.position);
    receipts.add(sender, { id, position: this.receiptCount++, database: 0, reply });
    this.unloggedAt = length;
  }
}

/** Stands for a reply that is too long for a receipt. */
function lostRecord(position: number): ByteString {
  const record = new Message();
  record.appendRecord(position, Buffer.from(LOST_REPLY, "latin1"), LOST_REPLY.length);
  return textOf(record.bytes, 0, record.length);
}
