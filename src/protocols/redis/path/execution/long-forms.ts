// The forms of a command that takes several turns: a long read, a long write, or steps that touch no data. `done` receives the
// sequence that the reply waits for, as `Evaluator.finish` would return it.
import { assert, slotOfString } from "../../../../base/primitives/index";
import { Overtaking } from "../../../../database/transactions/index";
import { StepRunner, effectsNotProposed, notReady } from "../../../../database/kv/index";
import type { Evaluator, NotReady, PinnedReader, StepScope, Steps } from "../../../../database/kv/index";
import { keyPositions } from "../../table/command-keys";
import type { Command } from "../../table/context";
import { siteOf } from "../routing/sites";
import type { Client } from "../client";
import { readOnlyRefusal } from "../admission/read-only";

type Done = (sequence: number) => void;

/** Replaces the sequence of a long command that was taken back because of its reply. */
export const replyTooLarge = -3;

/** `isStale`: reads what this node has applied, although it does not lead. */
export function readLong(
  client: Client,
  command: Command,
  evaluator: Evaluator,
  isStale: boolean,
  done: Done,
): void {
  const overtaking = isStale ? undefined : watchForOvertaking(client, command, evaluator);
  let hasMoved = false;
  let isTooLarge = false;
  function* steps(): Steps {
    // The replies to the calls of a script are not sent in parts.
    isTooLarge = !(yield* withinReplyLimit(client, stepsOf(client, command)));
  }
  const start = (reader: PinnedReader): Steps => {
    overtaking?.end();
    // The group may have given slots away while the read waited for its view. The view lacks the writes of their new owner.
    hasMoved = isStale ? !showsKeys(reader, client, command) : !ownsKeys(evaluator, client, command);
    if (hasMoved || overtaking?.hasHappened === true) return noSteps();
    client.reader = reader;
    return steps();
  };
  const ended = (sequence: number): void => {
    overtaking?.end();
    client.reader = evaluator.session;
    if (hasMoved) return done(effectsNotProposed);
    if (isTooLarge) return done(replyTooLarge);
    // A blocking command must not wait because its snapshot has no data: nobody would tell it of the changes since then.
    const isOvertaken = overtaking?.hasHappened === true || client.awaited !== undefined;
    client.awaited = undefined;
    if (!isOvertaken || sequence < 0 || client.hasLeft) return done(sequence);
    // A long write holds the group, so nothing overtakes it. It must not begin within the evaluator's call.
    client.server.scheduler.atTurnEnd("evaluate", () => writeLong(client, command, evaluator, done));
  };
  const read = evaluator.longReads.run(client, start, ended, isStale);
  client.cancel = () => read.cancel();
}

/** Undefined if no transaction over several groups can make the read inconsistent. */
function watchForOvertaking(
  { args, placement }: Client,
  { spec }: Command,
  { locks }: Evaluator,
): Overtaking | undefined {
  if (placement.only !== undefined) return undefined;
  const readsUnnamedKeys = spec.group === "scripting" || spec.name.startsWith("sort");
  if (readsUnnamedKeys) return new Overtaking(locks, () => true);
  const keys = new Set(keyPositions(spec, args).map((at) => args.string(at)));
  return keys.size > 1 ? new Overtaking(locks, (key) => keys.has(key)) : undefined;
}

function* noSteps(): Steps {
  // The command must not run here.
}

/** For commands over all keys, if these belong to several groups. */
export function readOverGroups(client: Client, command: Command, done: Done): void {
  const definition = command.spec.function;
  assert(definition.kind === "evaluated", "only an evaluated command reads data");
  const { coversCluster, runOverGroups } = definition;
  assert(runOverGroups !== undefined, "the command reads all keys");
  const { groupReads, settings } = client.server;
  let isComplete = false;
  const steps = function* (): Steps {
    // Clients in cluster mode ask every master for its part of the keys.
    isComplete = yield* groupReads.run(
      client,
      (views) => runOverGroups(client, views),
      settings.clusterMode && !client.seesAllShards && coversCluster !== true ? "led" : "all",
    );
  };
  runLocally(client, steps(), () => done(isComplete || client.hasLeft ? 0 : effectsNotProposed));
}

export function writeLong(
  client: Client,
  command: Command,
  evaluator: Evaluator,
  done: Done,
  steps = (): Steps => stepsOf(client, command),
): void {
  /** Replaces the sequence if the write has not happened. */
  let refusal: number | undefined;
  evaluator.longWrites.run(
    (session) => {
      // While it has waited, the group may have given slots away, or have become read-only.
      const isAllowed =
        ownsKeys(evaluator, client, command) && readOnlyRefusal(client, command, client.args) === undefined;
      if (!isAllowed || client.caller.receipts?.mayRun(command, evaluator) === false) {
        refusal = effectsNotProposed;
        return noSteps();
      }
      client.session = session;
      client.reader = session;
      session.nameChanges(command.event);
      return signedSteps(client, command, steps, () => {
        refusal = replyTooLarge;
      });
    },
    (sequence) => {
      client.reader = evaluator.session;
      client.session = evaluator.session;
      done(refusal ?? sequence);
    },
  );
}

function ownsKeys(evaluator: Evaluator, client: Client, command: Command): boolean {
  if (client.placement.only !== undefined) return true;
  const site = siteOf(client, command, client.args);
  return typeof site === "object" && site.evaluator === evaluator;
}

/** A replica that lags may still be receiving the keys, and one that is ahead of the catalog may have deleted them. */
function showsKeys({ view }: PinnedReader, { args, placement }: Client, { spec }: Command): boolean {
  const owned = placement.only === undefined ? view.owned : undefined;
  return (
    owned === undefined ||
    keyPositions(spec, args).every((at) => owned.hasSlot(slotOfString(args.string(at))))
  );
}

/** An object literal with a getter would cost some microseconds for each command. */
class LocalScope implements StepScope {
  readonly clock: StepScope["clock"];
  readonly scheduler: StepScope["scheduler"];

  constructor(
    private readonly client: Client,
    private readonly done: Done,
  ) {
    this.clock = client.server.clock;
    this.scheduler = client.server.scheduler;
  }

  get mustEnd(): boolean {
    return this.client.isClosed;
  }

  pause(_request: unknown, resume: () => void): void {
    resume();
  }

  ended(): void {
    this.done(0);
  }
}

export function runLocally(client: Client, steps: Steps, done: Done): void {
  new StepRunner(new LocalScope(client, done), steps).advance();
}

function* signedSteps(
  client: Client,
  command: Command,
  steps: () => Steps,
  replyIsTooLarge: () => void,
): Steps {
  if (!(yield* withinReplyLimit(client, steps()))) {
    replyIsTooLarge();
    return client.session.rollback();
  }
  // A stand-in that was closed meanwhile has lost the reply, so it cannot log a receipt.
  if (client.needsOtherGroups || (client.isClosed && client.caller.receipts?.hasTicket === true))
    return client.session.rollback();
  if (client.author !== undefined) client.session.sign(client.author);
  client.caller.receipts?.evaluated(command, client.session, client.evaluator);
}

/** Ends the steps early if their reply grows too long, and then returns false. */
function* withinReplyLimit(client: Client, steps: Steps): Steps<boolean> {
  const { reply, server } = client;
  const isTooLarge = (): boolean => client.outgrowsReply || reply.length > server.settings.maxHeldReplyBytes;
  client.outgrowsReply = false;
  for (const request of steps) {
    if (isTooLarge()) return false;
    yield request;
  }
  return true;
}

export function stepsOf(client: Client, command: Command): Steps {
  const mark = client.reply.length;
  const steps = command.spec.function.run(client);
  return typeof steps === "object" ? steps : repeatedSteps(client, command, steps, mark);
}

/** Runs a command that is a plain function until all its rows are loaded. Only then it may turn out to have steps. */
function* repeatedSteps(client: Client, command: Command, first: void | NotReady, firstMark: number): Steps {
  let outcome: void | NotReady | Steps = first;
  let mark = firstMark;
  while (outcome === notReady) {
    client.reply.rollback(mark);
    yield "load";
    // Earlier replies may have left the writer meanwhile.
    mark = client.reply.length;
    outcome = command.spec.function.run(client);
  }
  if (outcome !== undefined) yield* outcome;
}
