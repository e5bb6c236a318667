// A long write holds its group. So a command that computes for long before it writes does that on a snapshot, while others write:
//
//   hold the group   begin as a long write; give up after 20 ms without an effect, and watch the keys
//   hold nothing     run again as a long read, up to `beforeWriting`
//   hold the group   if no key has changed, go on from there
//
// While the command only stages rows, it repeats the last step: it lets go after 20 ms, and waits until those rows are applied.
//
// Meanwhile, other such commands on the same keys wait. Any other change of a key begins the work again, and then every command that names
// one of the keys for a write waits. If they still change, as by a transaction over several groups, the last try keeps the group.

import type { ByteString } from "../../../base/index";
import { Watcher, allReady, effectsNotProposed, loaded } from "../../../kv/index";
import type { Evaluator, Reader, Steps } from "../../../kv/index";
import { BEFORE_WRITING } from "../table/command";
import { keyPositions } from "../table/command-keys";
import type { Command, Preparation } from "../table/context";
import type { ExecutingClient } from "./executing-client";
import { stepsOf, writeLong } from "./long-forms";

const HOLD_MS = 20;
const TRIES = 3;
const KEYS_AT_ONCE = 256;

function keysOf({ args, transaction }: ExecutingClient, command: Command): ByteString[] {
  const commands = command.spec.name === "exec" ? transaction.queued : [{ command, args }];
  return commands.flatMap((each) =>
    keyPositions(each.command.spec, each.args).map((at) => each.args.string(at)),
  );
}

/** The write for which the client's command has to wait, if there is one. */
export function earlierPreparation(
  client: ExecutingClient,
  command: Command,
  evaluator: Evaluator,
): Preparation | undefined {
  const all = client.server.preparations;
  if (all.size === 0 || command.isRead) return undefined;
  const definition = command.spec.function;
  const prepares = definition.kind === "evaluated" && definition.preparesWrite === true;
  const rivals = [...all].filter(
    (write) =>
      write.evaluator === evaluator && write.database === client.database && (prepares || write.isContested),
  );
  const keys = rivals.length === 0 ? [] : keysOf(client, command);
  return rivals.find((write) => keys.some((key) => write.keys.has(key)));
}

/** The step after a long write of the command. */
interface Sequel {
  next: "end" | "restart" | "further rows";
}

export class PreparedWrite implements Preparation {
  readonly waiters: (() => void)[] = [];
  readonly database: number;
  readonly keys: ReadonlySet<ByteString>;
  isContested = false;
  private releaseStaged: (() => void) | undefined;
  private watcher = new Watcher(true);
  private tries = 0;

  /** `done` receives the sequence that the reply waits for. */
  constructor(
    private readonly client: ExecutingClient,
    private readonly command: Command,
    readonly evaluator: Evaluator,
    private readonly done: (sequence: number) => void,
  ) {
    this.database = client.database;
    this.keys = new Set(keysOf(client, command));
  }

  begin(): void {
    const { client, command, evaluator } = this;
    const outcome = { isGivenUp: false };
    const steps = this.tries++ < TRIES ? (): Steps => this.briefly(outcome) : undefined;
    writeLong(
      client,
      command,
      evaluator,
      (sequence) => (outcome.isGivenUp && sequence >= 0 ? this.prepare() : this.end(sequence)),
      steps,
    );
  }

  private *briefly(outcome: { isGivenUp: boolean }): Steps {
    const { client, command, evaluator } = this;
    const { session, server } = client;
    const endMs = server.clock.monotonicMs() + HOLD_MS;
    for (const request of stepsOf(client, command)) {
      outcome.isGivenUp = !session.hasWritten && server.clock.monotonicMs() >= endMs;
      if (outcome.isGivenUp) break;
      yield request;
    }
    if (!outcome.isGivenUp) return;
    this.watcher.end();
    this.watcher = new Watcher(true);
    const physical = session.database(this.database);
    for (const userKey of this.keys)
      evaluator.watches.watch(this.watcher, { logical: this.database, userKey, physical, seen: null });
  }

  private prepare(): void {
    const { client, command, evaluator } = this;
    if (client.isClosed || !client.replies.takeBack()) return this.end(0);
    const all = client.server.preparations;
    const earlier = all.has(this) ? undefined : earlierPreparation(client, command, evaluator);
    if (earlier !== undefined) {
      this.tries--;
      return void earlier.waiters.push(() => this.begin());
    }
    all.add(this);
    const state: { existing?: string; rest?: Steps } = {};
    const read = evaluator.longReads.run(
      client,
      (reader) => {
        client.reader = reader;
        return this.untilWriting(state);
      },
      (sequence) => {
        const { existing, rest } = state;
        client.reader = evaluator.session;
        client.cancel = undefined;
        if (sequence < 0 || rest === undefined || client.isClosed) this.end(sequence);
        else client.server.scheduler.atTurnEnd("evaluate", () => this.write(existing!, rest));
      },
    );
    client.cancel = () => read.cancel();
  }

  /** Leaves the command suspended in `rest`, unless it ends without a write. */
  private *untilWriting(state: { existing?: string; rest?: Steps }): Steps {
    state.existing = yield* this.existingKeys(this.client.reader);
    const steps = stepsOf(this.client, this.command);
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      if (step.value === BEFORE_WRITING) {
        state.rest = steps;
        return;
      }
      yield step.value;
    }
  }

  private write(existing: string, rest: Steps): void {
    const { client, command, evaluator } = this;
    const sequel: Sequel = { next: "end" };
    const ended = (sequence: number): void => {
      if (sequel.next === "end" || sequence < 0) return this.end(sequence);
      this.isContested ||= sequel.next === "restart";
      client.server.scheduler.atTurnEnd("evaluate", () =>
        sequel.next === "restart" ? this.begin() : this.writeWhenApplied(existing, rest),
      );
    };
    writeLong(client, command, evaluator, ended, () => this.ifUnchanged(existing, rest, sequel));
  }

  /** Other writes would wait behind a queue of staged rows in the log. */
  private writeWhenApplied(existing: string, rest: Steps): void {
    const { client, evaluator } = this;
    if (!evaluator.available) return this.end(effectsNotProposed);
    evaluator.views.locate(() =>
      client.server.scheduler.atTurnEnd("evaluate", () =>
        client.isClosed ? this.end(0) : this.write(existing, rest),
      ),
    );
  }

  private *ifUnchanged(existing: string, rest: Steps, sequel: Sequel): Steps {
    const { longWrites, clock } = this.evaluator;
    const startMs = clock.monotonicMs();
    // A key that expires changes without a write.
    if (this.watcher.touched || (yield* this.existingKeys(this.client.session)) !== existing) {
      sequel.next = "restart";
      return;
    }
    this.releaseStaged ??= longWrites.keepStaged();
    // With very many keys, the check should not take most of the time.
    const checkedMs = clock.monotonicMs();
    const endMs = checkedMs + Math.max(HOLD_MS, checkedMs - startMs);
    for (let step = rest.next(); step.done !== true; step = rest.next()) {
      if (step.value === "stage" && clock.monotonicMs() >= endMs) {
        sequel.next = "further rows";
        return yield longWrites.stage;
      }
      yield step.value;
    }
  }

  /** One digit for each key. */
  private *existingKeys(reader: Reader): Steps<string> {
    const [keys, database] = [[...this.keys], reader.database(this.database)];
    let digits = "";
    for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
      if (at > 0) yield "pause";
      const headers = yield* loaded(() =>
        allReady(keys.slice(at, at + KEYS_AT_ONCE).map((key) => reader.header(database, key))),
      );
      digits += headers.map((header) => Number(header !== null)).join("");
    }
    return digits;
  }

  private end(sequence: number): void {
    this.releaseStaged?.();
    this.watcher.end();
    this.client.server.preparations.delete(this);
    for (const resume of this.waiters.splice(0)) this.client.server.scheduler.atTurnEnd("evaluate", resume);
    this.done(sequence);
  }
}
