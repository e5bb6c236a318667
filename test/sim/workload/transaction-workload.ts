// The transactions that one simulated connection sends: queues with and without errors, WATCH long before or right
// before them, DISCARD, UNWATCH, and optimistic increments. An increment reads a counter under WATCH and writes it back
// one higher.
//
// The client remembers its own commands. It therefore knows the expected reply to each piece of a transaction, and
// which WATCH belongs to which EXEC.
import type { SeededRandom } from "../../../src/base/primitives/index";
import type { Operation, Transaction } from "../checks/history";
import { ORDINARY_WORKLOAD } from "./workload";

/** The properties of an operation that are known when it is sent. */
export interface Request {
  readonly words: readonly string[];
  readonly expects?: string;
  readonly transaction?: Transaction;
  readonly watchSet?: string;
}

/** Each run has one of these as the share of its clients' steps that deal with transactions. */
export const TRANSACTION_SHARES = [0.02, 0.2, 0.2, 0.7];
const MAX_QUEUED = 5;
/** Commands that are refused when they should be queued: too few words, or an unknown name. */
const ERRONEOUS: readonly (readonly string[])[] = [["GET"], ["HSET", "h0", "f0"], ["NOSUCH", "s0"]];
const NUMBER = /^[0-9]+$/;

export class TransactionClient {
  private sets = 0;
  /** True from a WATCH until the command that ends it. */
  isWatching = false;
  private counter: { readonly read: Operation; readonly write: readonly string[] } | undefined;

  constructor(
    private readonly process: number,
    private readonly random: SeededRandom,
    private readonly value: () => string,
    private readonly send: (request: Request) => Operation,
    private readonly workload = ORDINARY_WORKLOAD,
  ) {}

  /** The client waits for all its replies before it sends more. */
  get isWaiting(): boolean {
    return this.counter !== undefined;
  }

  /** Sends one of the things that clients do with transactions. */
  sendSome(): void {
    const { random } = this;
    const kind = random.below(10);
    if (kind < 4) this.sendTransaction();
    else if (kind < 7) this.beginIncrement();
    else if (kind < 9) this.watch();
    else this.unwatch();
  }

  /** Sends a transaction or a WATCH. Further commands may follow at once. */
  sendWithoutWaiting(): void {
    if (this.random.chance(0.7)) this.sendTransaction();
    else this.watch();
  }

  /**
   * The value of the counter has arrived. Writes it back one higher, unless another client has changed it meanwhile.
   */
  goOn(): void {
    const { counter } = this;
    if (counter === undefined) return;
    this.counter = undefined;
    const { reply } = counter.read;
    const next = reply !== undefined && NUMBER.test(reply) ? Number(reply) + 1 : 1;
    this.sendQueued([[...counter.write, String(next)]]);
  }

  sendQueued(queued: readonly (readonly string[])[]): void {
    this.sendPiece(["MULTI"], "OK");
    for (const words of queued) this.sendPiece(words, "QUEUED");
    this.sendExec({ queued, isAborted: false });
  }

  private beginIncrement(): void {
    const { key, field, alsoWatched = [] } = this.workload.counter(this.random);
    this.watch([key, ...alsoWatched]);
    const [read, write] =
      field === undefined
        ? [
            ["GET", key],
            ["SET", key],
          ]
        : [
            ["HGET", key, field],
            ["HSET", key, field],
          ];
    this.counter = { read: this.send({ words: read }), write };
  }

  private sendTransaction(): void {
    const { random } = this;
    if (random.chance(0.3)) this.watch();
    this.sendPiece(["MULTI"], "OK");
    const queued: (readonly string[])[] = [];
    let isAborted = false;
    for (let count = random.between(0, MAX_QUEUED); count > 0; count--) {
      if (random.chance(0.03)) {
        this.sendPiece(random.pick(ERRONEOUS), "-ERR");
        isAborted = true;
        continue;
      }
      const words = (this.workload.queued ?? this.workload.command)(random, this.value);
      this.sendPiece(words, "QUEUED");
      queued.push(words);
    }
    if (!random.chance(0.1)) return this.sendExec({ queued, isAborted });
    this.sendPiece(["DISCARD"], "OK");
    this.isWatching = false;
  }

  watch(keys: readonly string[] = this.twoKeys()): void {
    if (!this.isWatching) {
      this.isWatching = true;
      this.sets++;
    }
    this.send({ words: ["WATCH", ...keys], watchSet: this.watchSet });
  }

  private twoKeys(): string[] {
    const { random, workload } = this;
    return [workload.key(random), workload.key(random)];
  }

  private unwatch(): void {
    this.sendPiece(["UNWATCH"], "OK");
    this.isWatching = false;
  }

  private sendExec(transaction: Transaction): void {
    this.send({
      words: ["EXEC"],
      transaction,
      ...(this.isWatching && { watchSet: this.watchSet }),
    });
    this.isWatching = false;
  }

  private sendPiece(words: readonly string[], expects: string): void {
    this.send({ words, expects });
  }

  private get watchSet(): string {
    return `${this.process}.${this.sets}`;
  }
}
