// Changes the catalog on the leader of group 1. A change names the version that it was made from. It is refused if the catalog has
// changed since.
import type { Evaluator } from "../../../database/kv/index";
import { effectsNotProposed, effectsTooLarge, notReady } from "../../../database/kv/index";
import { assert, timeInEra } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { notInMemory } from "../../../storage/engine/index";
import { FIRST_CATALOG } from "../../../database/routing/index";
import type { Catalog, CatalogChange, RouteEngine, Timestamp } from "../../../database/routing/index";
import { HEAD_KEY, changeKey, encodeChange, rowsOfCatalog, rowsOfChange, versionOf } from "./catalog-rows";
import { factsOfChange } from "./shard-facts";

/**
 * - `stale`: the catalog has another version, so nothing was changed.
 * - `notLeading`: this node does not lead group 1, so nothing was changed.
 * - `unknown`: the leadership ended before the commit. The change may still take effect.
 */
export type CatalogOutcome = "changed" | "stale" | "notLeading" | "unknown";

/** Prepares the change. A text refuses it, and becomes the outcome. */
export type MakeChange<Refusal extends string> = (
  catalog: Catalog,
  now: Timestamp,
) => CatalogChange | Refusal;

/** The rows of older changes are deleted. Nodes that are further behind read the whole catalog. */
const KEPT_CHANGES = 256;

export class CatalogWriter {
  /** The version of the last change that this node has evaluated. 0 if that change was lost. */
  evaluatedVersion = 0;

  constructor(
    private readonly evaluator: Evaluator,
    private readonly engine: RouteEngine,
  ) {}

  /** After `changed`, this node's copy shows the change, too. */
  change<Refusal extends string>(
    expectedVersion: number,
    make: MakeChange<Refusal>,
  ): Promise<CatalogOutcome | Refusal> {
    return new Promise((resolve) => this.attempt(expectedVersion, make, resolve, 0, false));
  }

  /** Does not wait for a transaction that has locked all keys, because that may wait for this change. It must add no group that can get keys. */
  changePastLocks<Refusal extends string>(
    expectedVersion: number,
    make: MakeChange<Refusal>,
  ): Promise<CatalogOutcome | Refusal> {
    return new Promise((resolve) => this.attempt(expectedVersion, make, resolve, 0, true));
  }

  /** A time after that of every change so far, and before that of every later one. undefined without leadership. */
  timestamp(): Promise<Timestamp | undefined> {
    return new Promise((resolve) => this.takeTime(resolve));
  }

  private attempt<Refusal extends string>(
    expected: number,
    make: MakeChange<Refusal>,
    done: (outcome: CatalogOutcome | Refusal) => void,
    attempt: number,
    passesLocks: boolean,
  ): void {
    const { evaluator, engine } = this;
    const again = (): void => this.attempt(expected, make, done, attempt + 1, passesLocks);
    if (!this.mayWrite) return done("notLeading");
    if (this.mustWait(again)) return;
    const session = evaluator.beginLatest(attempt);
    // This also waits for a transaction that has locked all keys. So a new group comes before it, or after its end.
    const head = passesLocks ? this.latestHead() : session.get(HEAD_KEY);
    if (head === notReady) return evaluator.loadThen(again);
    const refuse = (outcome: CatalogOutcome | Refusal): void => {
      evaluator.abandon();
      done(outcome);
    };
    if ((head === null ? FIRST_CATALOG.version : versionOf(head)) !== expected) return refuse("stale");
    if (engine.catalog.version !== expected) {
      evaluator.abandon();
      return this.whenReached(expected, again);
    }
    const { versionMs, versionCounter } = session.newVersion();
    const change = make(engine.catalog, { ms: versionMs, counter: versionCounter });
    if (typeof change === "string") return refuse(change);

    const rows = rowsOfChange(change);
    const facts = factsOfChange(engine.catalog, change, timeInEra(versionMs));
    // The first catalog is not stored until it changes.
    for (const [key, value] of [...(head === null ? rowsOfCatalog(FIRST_CATALOG) : []), ...rows, ...facts]) {
      if (value === undefined) session.delete(key);
      else session.put(key, value);
    }
    session.put(changeKey(expected + 1), encodeChange(rows));
    if (expected > KEPT_CHANGES) session.delete(changeKey(expected + 1 - KEPT_CHANGES));
    this.evaluatedVersion = expected + 1;
    this.whenCommitted((outcome) => {
      if (outcome === "changed") return this.whenReached(expected + 1, () => done(outcome));
      this.evaluatedVersion = 0;
      done(outcome);
    });
  }

  private latestHead(): ByteString | null {
    const { overlay, storage, group } = this.evaluator;
    const row = overlay.element(HEAD_KEY, false);
    const head = row === undefined ? storage.get(group, HEAD_KEY, "anywhere") : overlay.valueOf(row);
    assert(head !== notInMemory, "a read that may block is answered");
    return head;
  }

  private takeTime(done: (time: Timestamp | undefined) => void): void {
    const { evaluator } = this;
    if (!this.mayWrite) return done(undefined);
    if (this.mustWait(() => this.takeTime(done))) return;
    const session = evaluator.beginLatest();
    const { versionMs: ms, versionCounter: counter } = session.newVersion();
    // The batch carries the time, so the next leader continues above it.
    session.fixTime();
    this.whenCommitted((outcome) => done(outcome === "changed" ? { ms, counter } : undefined));
  }

  /** The catalog and the time of a standby are those of its primary. */
  private get mayWrite(): boolean {
    return this.evaluator.available && this.evaluator.options.standby === undefined;
  }

  /** Whether the evaluator takes no commands now. It then calls `resume` later. */
  private mustWait(resume: () => void): boolean {
    const { evaluator } = this;
    if (evaluator.busy) evaluator.whenIdle(resume);
    else if (evaluator.congested) evaluator.whenRelieved(resume);
    else return false;
    return true;
  }

  /** Ends the evaluation. */
  private whenCommitted(done: (outcome: "changed" | "notLeading" | "unknown") => void): void {
    const sequence = this.evaluator.finish();
    assert(sequence !== effectsTooLarge, "a change of the catalog fits into a batch");
    if (sequence === effectsNotProposed) return done("notLeading");
    this.evaluator.waitFor(sequence, {
      released: () => done("changed"),
      lost: (_, firstNotProposed) => done(sequence >= firstNotProposed ? "notLeading" : "unknown"),
    });
  }

  /** Waits until this node's copy has a version. Its entry is committed or will be, so this takes only a moment. */
  private whenReached(version: number, done: () => void): void {
    const { engine } = this;
    if (engine.catalog.version >= version) return done();
    const check = (): void => {
      if (engine.catalog.version < version) return;
      stop();
      done();
    };
    const stop = engine.watch({ changed: check, replaced: check });
  }
}
