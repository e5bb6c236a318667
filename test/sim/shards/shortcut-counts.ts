// Counts how often coordinators take their shortcuts (src/database/transactions/README.md). Tests check with these figures that runs reach them all.
import { Space } from "../../../src/storage/engine/index";
import { Share } from "../../../src/protocols/redis/path/spanning/share";
import type { ReadSet } from "../../../src/database/transactions/coordinator/read-set";
import type { ClusterProcess } from "../cluster/nodes/cluster-process";
import { around, before } from "../hooks";

const isElement = (row: string): boolean => row.charCodeAt(0) === Space.element;

/** Calls `begun` for each attempt of a command, before any of its rows have arrived. */
export function eachReadSet({ server }: ClusterProcess, begun: (rows: ReadSet) => void): void {
  const coordinator = server.coordinator!;
  around(coordinator, "run", (run, ...command) => {
    const transaction = run(...command);
    const tell = (): void => {
      const attempt = transaction["current"];
      if (attempt !== undefined) begun(attempt["rows"]);
    };
    around(transaction, "begin", (begin) => {
      begin();
      tell();
    });
    tell();
    return transaction;
  });
}

export class ShortcutCounts {
  readonly figures = {
    "right guesses of members": 0,
    "wrong guesses of members": 0,
    "habits with elements": 0,
    "shared transactions: blind": 0,
    "shared transactions: leaders": 0,
    "shared transactions: coordinator": 0,
  };

  watch(process: ClusterProcess): void {
    eachReadSet(process, (rows) => this.countGuesses(rows));
    this.countHabits(process);
    this.countSharing(process);
  }

  private countGuesses(rows: ReadSet): void {
    around(rows, "fetch", (fetch, keys, arrived) => {
      const members = [...rows["guesses"]].filter(isElement);
      fetch(keys, () => {
        for (const member of members) {
          const isRight = rows["rows"].get(member)?.value === null;
          this.figures[isRight ? "right guesses of members" : "wrong guesses of members"]++;
        }
        arrived();
      });
    });
  }

  private countHabits({ server }: ClusterProcess): void {
    const habits = server.coordinator!["habits"];
    around(habits, "usualRows", (usualRows, kind) => {
      const rows = usualRows(kind);
      if (rows.some(isElement)) this.figures["habits with elements"]++;
      return rows;
    });
  }

  /** Only transactions of several clients count. */
  private countSharing({ server }: ClusterProcess): void {
    before(server.sharedTransactions, "begin", (_line, [, second]) => {
      if (second instanceof Share) this.figures[`shared transactions: ${second.way}`]++;
    });
  }
}
