// Commands that replace their keys without reading them, such as MSET or a pipeline of SETs. Under load, those for the same groups share a transaction, and with
// it its messages and records. They are all under way at the same time, so any order of them is correct.
//
//   MSET 1    ├──── transaction ────┤
//   MSET 2      ├──── transaction ────┤
//   MSET 3        waits ············├──── one transaction ────┤
//   MSET 4           waits ·········├─────── for both ────────┤
import { BusyMap, assert, countWithin } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import type { RowRoutes } from "../../routing/index";
import type { Effect } from "../effects";
import { groupOfEffect } from "./group-effects";
import type { ShortForm, TransactionCommand, TransactionEnd } from "./transaction-command";

/** So many transactions for the same groups run at once. Further commands wait. */
const MAX_RUNNING = 2;
/** Larger transactions would meet the locks of others too often. */
const MAX_SHARED_EFFECTS = 256;

type Done = (end: TransactionEnd) => void;
type Begin = (command: TransactionCommand, done: Done) => { cancel(): void };

interface Write {
  readonly command: TransactionCommand;
  readonly effects: readonly Effect[];
  readonly done: Done;
  hasLeft: boolean;
  /** Set when its transaction has begun. */
  left: (() => void) | undefined;
}

interface Line {
  running: number;
  readonly waiting: Write[];
}

export class BlindWrites {
  /** By the ids of the groups. So a group without a leader delays only the commands that need it. */
  private readonly lines = new BusyMap<string, Line>();

  constructor(
    private readonly routes: RowRoutes,
    private readonly scheduler: Scheduler,
    private readonly begin: Begin,
  ) {}

  /** Like `Coordinator.run`. Call the result if the client leaves. When all clients of a transaction have left, it is not repeated. */
  run(command: TransactionCommand, done: Done): () => void {
    const effects = command.short?.effectsOf([]);
    assert(effects !== undefined, "a blind write knows its effects");
    const groups = new Set<number>();
    for (const effect of effects) groups.add(groupOfEffect(effect, this.routes));
    const name = [...groups].sort((one, other) => one - other).join();
    let line = this.lines.get(name);
    if (line === undefined) {
      line = { running: 0, waiting: [] };
      this.lines.set(name, line);
    }
    const { waiting } = line;
    const write: Write = { command, effects, done, hasLeft: false, left: undefined };
    if (waiting.push(write) === 1) this.scheduler.atTurnEnd("evaluate", () => this.advance(name, line));
    return () => {
      write.hasLeft = true;
      write.left?.();
    };
  }

  private advance(name: string, line: Line): void {
    const { waiting } = line;
    if (waiting.length === 0 && line.running === 0 && this.lines.get(name) === line) this.lines.delete(name);
    if (waiting.length === 0 || line.running === MAX_RUNNING) return;
    const fitting = countWithin(waiting, MAX_SHARED_EFFECTS, ({ effects }) => effects.length);
    const writes = waiting.splice(0, Math.max(fitting, 1));
    line.running++;
    const transaction = this.begin(new SharedWrites(writes), (end) => {
      line.running--;
      this.advance(name, line);
      for (const { done } of writes) done(end);
    });
    const left = (): void => {
      if (writes.every(({ hasLeft }) => hasLeft)) transaction.cancel();
    };
    for (const write of writes) write.left = left;
    left();
    this.advance(name, line);
  }
}

/** The command of a shared transaction. */
export class SharedWrites implements TransactionCommand {
  readonly short: ShortForm;
  readonly keys = [];
  readonly mustWait = false;
  readonly mayWait = false;

  constructor(readonly writes: readonly Pick<Write, "command" | "effects">[]) {
    const effects = writes.flatMap((write) => write.effects);
    this.short = { isBlind: true, effectsOf: () => effects };
  }

  run(): void {
    assert(false, "a blind write needs no evaluation");
  }

  drop(): void {
    // Nothing was evaluated.
  }
}
