// The places of commands over several groups that wait for data, such as BLPOP a b. In each group, they wait in one queue with the clients
// that wait for keys of this group alone.
//
//   BLPOP a b finds nothing        await ──▶ gets a place, by the age of its transaction
//   another client pushes to a           ◀── answer: the client is invited, and those behind it wait for it
//   BLPOP a b runs again           takes the element; then the coordinator ends the earlier attempt, and with it the place
//                                  or finds nothing, awaits again and keeps the place
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import { ValueType } from "../../../storage/engine/index";
import type { Evaluator } from "../../kv/index";
import { Invitation } from "../../kv/index";
import type { Attempt, AwaitRequest } from "../protocol";
import { nameOf } from "./records";

interface DataWaiter {
  /** The last attempt, which has found nothing. */
  readonly attempt: ByteString;
  readonly invitation: Invitation;
}

export class DataWaits {
  /** By the node and the age of the transaction, which are the same whenever the command runs again. */
  private readonly places = new Map<string, DataWaiter>();
  /** The commands that wait, by their last attempts. */
  private readonly commands = new Map<ByteString, string>();

  constructor(
    private readonly evaluator: Evaluator,
    private readonly scheduler: Scheduler,
  ) {}

  /** Calls `answer` when there is data for the command, with the key that has it. */
  await(
    { attempt, keys, valueType, consumerGroup }: AwaitRequest,
    answer: (readyKey: ByteString | undefined) => void,
  ): void {
    const { evaluator, scheduler } = this;
    const command = commandOf(attempt);
    const awaited = {
      database: keys[0]?.database ?? 0,
      keys: keys.map(({ userKey }) => userKey),
      type: valueType,
      consumerGroup: consumerGroup ?? undefined,
      // The clock of the coordinator may be fast.
      sinceMs: Math.min(attempt.age.ms, evaluator.hlc.nowMs()),
    };
    const before = this.places.get(command);
    let invitation = before?.invitation;
    if (invitation?.serves(evaluator, awaited) === true) invitation.renew();
    else {
      invitation?.end();
      invitation = new Invitation(evaluator, scheduler, attempt.node, awaited, true);
    }
    if (before !== undefined) this.commands.delete(before.attempt);
    const name = nameOf(attempt);
    this.places.set(command, { attempt: name, invitation });
    this.commands.set(name, command);
    // XREAD runs again for all of its streams.
    const isStream = valueType === ValueType.stream;
    invitation.whenInvited((readyKey) => answer(isStream ? undefined : readyKey));
    if (isStream) return;
    // The command may have come for one key, while another one got data.
    evaluator.keyWaits.lookAgain(invitation);
    evaluator.serveWaitersSoon();
  }

  /** An attempt has ended. If its command has not begun to wait again since, it gives up its place. */
  end(attempt: ByteString): void {
    const command = this.commands.get(attempt);
    if (command === undefined) return;
    this.commands.delete(attempt);
    const place = this.places.get(command);
    this.places.delete(command);
    place?.invitation.end();
  }
}

function commandOf(attempt: Attempt): string {
  const { ms, counter } = attempt.age;
  return `${attempt.node} ${attempt.process} ${ms} ${counter}`;
}
