// Judges the snapshots of a bank on ordered keys. A transfer changes two accounts and writes a line of the journal, in one transaction.
//
// - In every snapshot, each balance is the one that the snapshot's journal gives. So the sum is right, and no update was lost.
// - Each transfer has one commit time. It lies after every snapshot that lacks the transfer, and not after any that has it. So
//   reads at a timestamp are repeatable. Example: absent at 100 and present at 140 allows either at 120, but never absent at 150.
import { assert } from "../../../../src/base/primitives/index";

export interface Entry {
  readonly key: string;
  readonly value: string;
}

export interface Transfer {
  /** Its key in the journal. */
  readonly line: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  outcome: "unknown" | "committed" | "aborted";
  /** The latest time at which it was absent, and the earliest at which it was present. */
  absentAt: bigint;
  presentAt: bigint | undefined;
}

/** All keys of accounts lie in this range, and those of the journal after it. */
export const ACCOUNTS = { start: "account:", end: "account;" } as const;

export function accountKey(number: number): string {
  return `${ACCOUNTS.start}${String(number).padStart(3, "0")}`;
}

/** The lines are spread over ten ranges. */
export function journalKey(number: number): string {
  return `journal:${number % 10}:${number}`;
}

export class Ledger {
  private readonly transfers = new Map<string, Transfer>();
  /** In the order of their acknowledgements. */
  readonly committed: Transfer[] = [];

  begin(start: bigint, from: string, to: string, amount: number): Transfer {
    const line = journalKey(this.transfers.size);
    const transfer: Transfer = {
      line,
      from,
      to,
      amount,
      outcome: "unknown",
      absentAt: start,
      presentAt: undefined,
    };
    this.transfers.set(line, transfer);
    return transfer;
  }

  end(transfer: Transfer, outcome: "committed" | "aborted"): void {
    if (transfer.outcome === outcome) return;
    assert(transfer.outcome === "unknown", `${transfer.line} is not both committed and aborted`);
    transfer.outcome = outcome;
    if (outcome === "committed") this.committed.push(transfer);
    checkTimes(transfer);
  }

  /** `at` is a new timestamp. It was requested after `acknowledged` transfers had been acknowledged. */
  covers(at: bigint, acknowledged: number): void {
    for (const transfer of this.committed.slice(0, acknowledged)) {
      if (transfer.presentAt === undefined) isPresent(transfer, at);
    }
  }

  /** `entries` are all keys at that time. An absent account has the balance 0. */
  checkSnapshot(at: bigint, entries: readonly Entry[]): void {
    this.checkBalances(`at ${at}`, entries, (transfer, has) => (has ? isPresent : isAbsent)(transfer, at));
  }

  /** `entries` are all keys of a restored backup. It began after `acknowledged` transfers had been acknowledged. */
  checkRestored(entries: readonly Entry[], acknowledged: number): void {
    const required = new Set(this.committed.slice(0, acknowledged));
    this.checkBalances("in a backup", entries, (transfer, has) => {
      assert(
        has || !required.has(transfer),
        `${transfer.line} was acknowledged, but a later backup lacks it`,
      );
      assert(!has || transfer.outcome !== "aborted", `${transfer.line} was aborted, but a backup has it`);
    });
  }

  private checkBalances(
    where: string,
    entries: readonly Entry[],
    found: (transfer: Transfer, isInJournal: boolean) => void,
  ): void {
    const values = new Map(entries.map(({ key, value }) => [key, value]));
    const balances = new Map<string, number>();
    for (const transfer of this.transfers.values()) {
      const { line, from, to, amount } = transfer;
      const isInJournal = values.delete(line);
      found(transfer, isInJournal);
      if (!isInJournal) continue;
      balances.set(from, (balances.get(from) ?? 0) - amount).set(to, (balances.get(to) ?? 0) + amount);
    }
    for (const key of new Set([...values.keys(), ...balances.keys()])) {
      const [balance, expected] = [Number(values.get(key) ?? 0), balances.get(key) ?? 0];
      assert(balance === expected, `${where}, ${key} has ${balance}, but the journal gives ${expected}`);
    }
  }

  /** `entries` are all accounts, at a time that the server has chosen. */
  checkSum(entries: readonly Entry[]): void {
    const sum = entries.reduce((total, { value }) => total + Number(value), 0);
    assert(sum === 0, `the balances of a scan add up to 0, not to ${sum}`);
  }
}

function isAbsent(transfer: Transfer, at: bigint): void {
  if (at > transfer.absentAt) transfer.absentAt = at;
  checkTimes(transfer);
}

function isPresent(transfer: Transfer, at: bigint): void {
  if (transfer.presentAt === undefined || at < transfer.presentAt) transfer.presentAt = at;
  checkTimes(transfer);
}

function checkTimes({ line, outcome, absentAt, presentAt }: Transfer): void {
  if (presentAt === undefined) return;
  assert(outcome !== "aborted", `${line} was aborted, but is present at ${presentAt}`);
  assert(absentAt < presentAt, `${line} must be present at ${presentAt}, but is absent at ${absentAt}`);
}
