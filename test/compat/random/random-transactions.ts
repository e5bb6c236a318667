// Random transactions over two connections. One watches, queues and executes, and the other one writes in between. The
// queued commands are drawn like all others, and some are wrong.
import type { ByteString } from "../../../src/base/primitives/index";
import type { CommandMaker } from "../command-maker";
import { ALL_KEYS } from "../command-maker";
import type { Dialect } from "../dialect";

export interface TransactionStep {
  /** The other connection sends this step, not the one that executes. */
  readonly isOther: boolean;
  readonly words: readonly ByteString[];
}

export function isExec({ words }: TransactionStep): boolean {
  return words[0] === "EXEC";
}

/** Commands that cannot be queued, that end the connection, or that change the format of its replies. */
const LEFT_OUT = new Set([
  "HELLO",
  "QUIT",
  "RESET",
  "SHUTDOWN",
  "MULTI",
  "EXEC",
  "DISCARD",
  "WATCH",
  "UNWATCH",
]);

function command(make: CommandMaker, dialect: Dialect): readonly ByteString[] {
  for (;;) {
    const { words, expires, closes } = dialect.command(make);
    const [name, second] = words.map((word) => word.toUpperCase());
    // CLIENT SETINFO belongs to Redis 7.2. The reference would refuse it and abort the transaction.
    if (expires !== undefined || closes === true || LEFT_OUT.has(name!) || second === "SETINFO") continue;
    return words;
  }
}

export function randomTransaction(make: CommandMaker, dialect: Dialect): TransactionStep[] {
  const { random } = make;
  const steps: TransactionStep[] = [];
  const mine = (...words: ByteString[]): void => void steps.push({ isOther: false, words });
  const othersWrite = (chance: number): void => {
    while (random.chance(chance)) {
      const words = command(make, dialect);
      // The difference "watch-of-bytes": Redis does not notice that PFDEBUG has changed a watched value.
      if (words[0]!.toUpperCase() !== "PFDEBUG") steps.push({ isOther: true, words });
    }
  };
  for (let times = random.pick([0, 1, 1, 2]); times > 0; times--) mine("WATCH", ...make.keys(1, 3));
  if (random.chance(0.1)) mine("UNWATCH");
  if (random.chance(0.3)) mine("GET", random.pick(ALL_KEYS));
  othersWrite(0.2);
  if (random.chance(0.95)) mine("MULTI");
  for (let count = random.pick([0, 1, 2, 3, 5, 8, 13]); count > 0; count--) {
    mine(...command(make, dialect));
    if (random.chance(0.02)) mine(...random.pick(dialect.misplaced));
    if (random.chance(0.01)) mine(...malformed(make, dialect));
    othersWrite(0.05);
  }
  mine(random.chance(0.85) ? "EXEC" : "DISCARD");
  // Returns to database 0, and replaces some of the keys that a FLUSHDB may have deleted.
  mine("SELECT", "0");
  for (const { words } of make.population()) if (random.chance(0.3)) mine(...words);
  return steps;
}

function malformed(make: CommandMaker, dialect: Dialect): readonly ByteString[] {
  for (;;) {
    const words = make.random.pick(dialect.malformed);
    const [name, second] = words.map((word) => word.toUpperCase());
    // Settings are left out: a restart of Basalt would reset them, but the reference is not restarted.
    const leavesSetting = second === "SETINFO" || (name === "CONFIG" && second === "SET");
    if (!LEFT_OUT.has(name ?? "") && !leavesSetting) return words;
  }
}
