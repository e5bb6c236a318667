// A long write holds its group. So a command that computes for long before it writes does that on a snapshot, while others write:
//
//   hold the group   begin as a long write; give up after 20 ms without an effect, and watch the keys
//   hold nothing     run again as a long read, up to `beforeWriting`
//   hold the group   if no key has changed, go on from there
//
// Meanwhile, other such commands on the same keys wait. Any other change of a key begins the work again, and the last try keeps the group.

import type { ByteString } from "../../../base/index";
import { Watcher, allReady, loaded } from "../../../kv/index";
import type { Evaluator, Reader, Steps } from "../../../kv/index";
import { BEFORE_WRITING } from "../table/command";
import { keyPositions } from "../table/command-keys";
import type { Command, Preparation } from "../table/context";
import type { ExecutingClient } from "./executing-client";
import { stepsOf, writeLong } from "./long-forms";

const HOLD_MS = 20;
const TRIES = 3;
const KEYS_AT_ONCE = 256;

function keysOf({ args }: ExecutingClient, { spec }: Command): ByteString[] {
  return keyPositions(spec, args).map((at) => args.string(at));
}

/** The write for which the client's command has to wait, if there is one. */
export function earlierPreparation(
  client: ExecutingClient,
  command: Command,
  evaluator: Evaluator,
): Preparation | undefined {
  const all = client.server.preparations;
  if (all.size === 0) return undefined;
  const keys = keysOf(client, command);
  return [...all].find(
    (write) =>
      write.evaluator === evaluator &&
      write.database === client.database &&
      keys.some((key) => write.keys.has(key)),
  );
}

export class PreparedWrite implements Preparation {
  readonly waiters: (() => void)[] = [];
  readonly database: number;
  readonly keys: ReadonlySet<ByteString>;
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
      if (step.value === BEFORE_WRITING) return void (state.rest = steps);
      yield step.value;
    }
  }

  private write(existing: string, rest: Steps): void {
    const { client, command, evaluator } = this;
    const outcome = { hasChanged: false };
    writeLong(
      client,
      command,
      evaluator,
      (sequence) =>
        outcome.hasChanged && sequence >= 0
          ? client.server.scheduler.atTurnEnd("evaluate", () => this.begin())
          : this.end(sequence),
      () => this.ifUnchanged(existing, rest, outcome),
    );
  }

  private *ifUnchanged(existing: string, rest: Steps, outcome: { hasChanged: boolean }): Steps {
    // A key that expires changes without a write.
    outcome.hasChanged = this.watcher.touched || (yield* this.existingKeys(this.client.session)) !== existing;
    if (!outcome.hasChanged) yield* rest;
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
    this.watcher.end();
    this.client.server.preparations.delete(this);
    for (const resume of this.waiters.splice(0)) this.client.server.scheduler.atTurnEnd("evaluate", resume);
    this.done(sequence);
  }
}
