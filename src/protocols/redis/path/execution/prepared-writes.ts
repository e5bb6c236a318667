// A long write holds its group. So a command that computes for long before it writes does that on a snapshot, while others write:
//
//   hold the group   begin as a long write; give up after 20 ms without an effect, and watch the keys
//   hold nothing     run again as a long read, up to `beforeWriting`
//   hold the group   if no key has changed, go on from there
//
// While the command only stages rows, it repeats the last step: it lets go after 20 ms, and waits until those rows are applied.
//
// A command with `sharesGroup`, such as RENAME, reads through the session. It has only the last step, and all writers of its keys wait.
//
// Otherwise, only other such commands on the same keys wait. Any other change of a key begins the work again, and then every command that names
// one of the keys for a write waits. If they still change, as by a transaction over several groups, the last try keeps the group.

import { assert, reached } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { Watcher, allReady, effectsNotProposed, loaded } from "../../../../database/kv/index";
import type { Evaluator, Reader, StepRequest, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { BEFORE_WRITING } from "../../table/command";
import type { Sharing } from "../../table/command";
import type { Command, EvaluatedFunction, Preparation } from "../../table/context";
import type { Client } from "../client";
import { keysOf } from "../routing/sites";
import { stepsOf, writeLong } from "./long-forms";

/** The longest time for which a command holds its group at once. */
export const HOLD_MS = 20;
const TRIES = 3;
const KEYS_AT_ONCE = 256;

export function isPrepared({ preparesWrite, sharesGroup }: EvaluatedFunction, args: Arguments): boolean {
  return preparesWrite === true || sharesGroup?.(args) !== undefined;
}

/** The write for which the client's command has to wait, if there is one. */
export function earlierPreparation(
  client: Client,
  command: Command,
  evaluator: Evaluator,
): Preparation | undefined {
  const all = client.server.preparations;
  if (all.size === 0 || command.isRead) return undefined;
  const definition = command.spec.function;
  const prepares = definition.kind === "evaluated" && definition.preparesWrite === true;
  const rivals = [...all].filter(
    (write) =>
      write.evaluator === evaluator &&
      write.databases.includes(client.database) &&
      (prepares || write.isContested),
  );
  const keys = rivals.length === 0 ? [] : keysOf(client, command);
  return rivals.find((write) => keys.some(({ userKey }) => write.keys.has(userKey)));
}

/** The step after a long write of the command. */
interface Sequel {
  next: "end" | "restart" | "further rows";
}

export class PreparedWrite implements Preparation {
  readonly waiters: (() => void)[] = [];
  readonly databases: readonly number[];
  readonly keys: ReadonlySet<ByteString>;
  isContested: boolean;
  private readonly sharing: Sharing | undefined;
  /** The suspended command, and which of its keys existed when it began. */
  private rest: Steps | undefined;
  private existing: string | undefined;
  private releaseStaged: (() => void) | undefined;
  private watcher = new Watcher(true);
  private tries = 0;

  /** `done` receives the sequence that the reply waits for. */
  constructor(
    private readonly client: Client,
    private readonly command: Command,
    readonly evaluator: Evaluator,
    private readonly done: (sequence: number) => void,
  ) {
    const definition = command.spec.function;
    assert(definition.kind === "evaluated", "only an evaluated command writes");
    const target = definition.targetDatabase?.(client.args);
    this.databases = target === undefined ? [client.database] : [client.database, target];
    this.keys = new Set(keysOf(client, command).map(({ userKey }) => userKey));
    this.sharing = definition.sharesGroup?.(client.args);
    this.isContested = this.sharing !== undefined;
  }

  begin(): void {
    const { client, command, evaluator } = this;
    this.rest?.return();
    this.rest = undefined;
    this.existing = undefined;
    // An earlier try may have begun the reply.
    if (this.tries > 0 && (client.isClosed || !client.replies.takeBack())) return this.end(0);
    if (this.tries++ >= TRIES) return writeLong(client, command, evaluator, (sequence) => this.end(sequence));
    if (this.sharing !== undefined) return this.write();
    const outcome = { isGivenUp: false };
    writeLong(
      client,
      command,
      evaluator,
      (sequence) => (outcome.isGivenUp && sequence >= 0 ? this.prepare() : this.end(sequence)),
      () => this.briefly(outcome),
    );
  }

  private *briefly(outcome: { isGivenUp: boolean }): Steps {
    const { client, command } = this;
    const { session, server } = client;
    const endMs = server.clock.monotonicMs() + HOLD_MS;
    for (const request of stepsOf(client, command)) {
      outcome.isGivenUp = !session.hasWritten && server.clock.monotonicMs() >= endMs;
      if (outcome.isGivenUp) break;
      yield request;
    }
    if (outcome.isGivenUp) this.watch();
  }

  /** From the end of this long write on. */
  private watch(): void {
    this.watcher.end();
    this.watcher = new Watcher(true);
    for (const logical of this.databases) {
      const physical = this.client.session.database(logical);
      for (const userKey of this.keys)
        this.evaluator.watches.watch(this.watcher, { logical, userKey, physical, seen: null });
    }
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
    const read = evaluator.longReads.run(
      client,
      (reader) => {
        client.reader = reader;
        return this.untilWriting();
      },
      (sequence) => {
        client.reader = evaluator.session;
        client.cancel = undefined;
        if (sequence < 0 || this.rest === undefined || client.isClosed) this.end(sequence);
        else client.server.scheduler.atTurnEnd("evaluate", () => this.write());
      },
    );
    client.cancel = () => read.cancel();
  }

  /** Leaves the command suspended in `rest`, unless it ends without a write. */
  private *untilWriting(): Steps {
    this.existing = yield* this.existingKeys(this.client.reader);
    const steps = stepsOf(this.client, this.command);
    for (let step = steps.next(); step.done !== true; step = steps.next()) {
      if (step.value === BEFORE_WRITING) {
        this.rest = steps;
        return;
      }
      yield step.value;
    }
  }

  private write(): void {
    const { client, command, evaluator } = this;
    const sequel: Sequel = { next: "end" };
    const ended = (sequence: number): void => {
      if (sequel.next === "end" || sequence < 0) return this.end(sequence);
      this.isContested ||= sequel.next === "restart";
      client.server.scheduler.atTurnEnd("evaluate", () =>
        sequel.next === "restart" ? this.begin() : this.writeWhenApplied(),
      );
    };
    writeLong(client, command, evaluator, ended, () => this.ifUnchanged(sequel));
  }

  /** Other writes would wait behind a queue of staged rows in the log. */
  private writeWhenApplied(): void {
    const { client, evaluator } = this;
    if (!evaluator.available) return this.end(effectsNotProposed);
    evaluator.views.locate(() =>
      client.server.scheduler.atTurnEnd("evaluate", () => (client.isClosed ? this.end(0) : this.write())),
    );
  }

  private *ifUnchanged(sequel: Sequel): Steps {
    const { client, command, existing } = this;
    const { longWrites, clock } = this.evaluator;
    const startMs = clock.monotonicMs();
    // A key that expires changes without a write.
    if (
      existing !== undefined &&
      (this.watcher.touched || (yield* this.existingKeys(client.session)) !== existing)
    ) {
      sequel.next = "restart";
      return;
    }
    this.releaseStaged ??= longWrites.keepStaged();
    this.rest ??= stepsOf(client, command);
    const { rest } = this;
    // With very many keys, the check should not take most of the time.
    const checkedMs = clock.monotonicMs();
    const endMs = checkedMs + Math.max(HOLD_MS, checkedMs - startMs);
    for (let step = rest.next(); step.done !== true; step = rest.next()) {
      if (this.mayLetGo(step.value) && clock.monotonicMs() >= endMs) {
        if (existing === undefined) yield* this.reserveKeys();
        reached("a long write lets others write");
        sequel.next = "further rows";
        return yield longWrites.stage;
      }
      yield step.value;
    }
  }

  private mayLetGo(request: StepRequest): boolean {
    if (request !== "pause" || this.sharing === undefined) return request === "stage";
    return this.sharing === "at any pause" || !this.client.session.hasWritten;
  }

  /** A command with `sharesGroup` is about to let go of its group for the first time. */
  private *reserveKeys(): Steps {
    this.existing = yield* this.existingKeys(this.client.session);
    this.watch();
    this.client.server.preparations.add(this);
  }

  /** One digit for each key in each database. */
  private *existingKeys(reader: Reader): Steps<string> {
    const keys = [...this.keys];
    let digits = "";
    for (const database of this.databases.map((logical) => reader.database(logical))) {
      for (let at = 0; at < keys.length; at += KEYS_AT_ONCE) {
        if (at > 0) yield "pause";
        const headers = yield* loaded(() =>
          allReady(keys.slice(at, at + KEYS_AT_ONCE).map((key) => reader.header(database, key))),
        );
        digits += headers.map((header) => Number(header !== null)).join("");
      }
    }
    return digits;
  }

  private end(sequence: number): void {
    this.rest?.return();
    this.releaseStaged?.();
    this.watcher.end();
    this.client.server.preparations.delete(this);
    for (const resume of this.waiters.splice(0)) this.client.server.scheduler.atTurnEnd("evaluate", resume);
    this.done(sequence);
  }
}
