// Canaries of one node.
import { assert } from "../../src/base/primitives/index";
import type { Evaluator } from "../../src/database/kv/index";
import { PAYLOAD_HEADER_BYTES, PayloadFlag } from "../../src/storage/engine/index";
import type { StorageListener } from "../../src/storage/engine/index";
import type { ProcessCanary } from "./canary";
import { around, before } from "./hooks";
import type { EvaluatorSabotage, Sabotage } from "./sim-node";
import { MemoryStorage } from "./storage/memory-storage";

/** The hot rows of lost batches stay in memory. */
export function keepLostRows(evaluator: Evaluator): void {
  const overlay = evaluator.overlay;
  around(overlay, "clear", (clear, open) => {
    const { cache } = overlay;
    const clearRows = cache.clear.bind(cache);
    cache.clear = (): void => undefined;
    clear(open);
    cache.clear = clearRows;
  });
}

/** A log batch that is written in place is not synced, if `applies`. */
function skipSyncsInPlace(storage: MemoryStorage, applies: () => boolean): void {
  const disk = storage["disk"];
  around(storage, "submitLogInPlace", (submit, batch) => {
    const sync = disk.syncLog.bind(disk);
    if (applies()) disk.syncLog = (): void => undefined;
    const isSynced = submit(batch);
    disk.syncLog = sync;
    return isSynced;
  });
}

const inEvaluator = (name: string, evaluator: EvaluatorSabotage) => ({ name, sabotage: { evaluator } });
const inStorage = (name: string, storage: (own: MemoryStorage) => void) => ({ name, sabotage: { storage } });

export const CANARIES: readonly ProcessCanary<Sabotage>[] = [
  inEvaluator("a write leaves the run of its row as it is", ({ overlay }) => {
    overlay.cache.runs.changed = (): void => undefined;
  }),
  inEvaluator("the committed view takes a cached node that is not committed", ({ overlay }) => {
    const { nodes } = overlay.cache;
    around(nodes, "find", (find, ...wanted) => {
      const node = find(...wanted);
      return node && { ...node, sequence: 0 };
    });
  }),
  {
    name: "a write is acknowledged when it is written to the log, before the sync",
    sabotage: { fsync: "never" },
  },
  inStorage("a batch that was written in place counts as synced although nothing synced it", (storage) =>
    skipSyncsInPlace(storage, () => true),
  ),
  inEvaluator(
    "a batch that only a light load lets sync in place counts as synced although nothing synced it",
    ({ awaiting, storage }) => {
      let isByLightLoad = false;
      around(awaiting, "seal", (seal, batch) => {
        const mostWait = awaiting["mostWait"];
        const isAwaited = seal(batch);
        isByLightLoad = isAwaited && !mostWait;
        return isAwaited;
      });
      assert(storage instanceof MemoryStorage, "the node uses the simulated storage");
      skipSyncsInPlace(storage, () => isByLightLoad);
    },
  ),
  inStorage("entries are reported as applied before the apply thread has applied them", (storage) => {
    let listener: StorageListener | undefined;
    const early: (() => void)[] = [];
    before(storage, "listen", (given) => {
      listener = given;
    });
    around(storage, "submitApply", (submitApply, group, lastIndex) => {
      submitApply(group, lastIndex);
      early.push(() => listener?.applied(group, lastIndex));
    });
    before(storage, "deliver", () => {
      for (const report of early.splice(0)) report();
    });
  }),
  inEvaluator("a reply is released one batch too early", (evaluator) => {
    around(evaluator, "finish", (finish) => {
      const sequence = finish();
      return sequence - 1 > evaluator.releasedSequence ? sequence - 1 : Math.min(sequence, 0);
    });
  }),
  inEvaluator("the hot rows of lost batches stay in memory", keepLostRows),
  inEvaluator("a command hides an expired key without deleting it", ({ session }, sweeper) => {
    let sweeping = false;
    for (const checks of [sweeper["checks"], sweeper["expirer"]["checks"]]) {
      around(checks, "evaluate", (evaluate, check, attempt) => {
        sweeping = true;
        evaluate(check, attempt);
        sweeping = false;
      });
    }
    around(session.lifecycle, "meetExpired", (meetExpired, database, userKey, row) =>
      sweeping ? meetExpired(database, userKey, row) : null,
    );
  }),
  inEvaluator("a loss of leadership releases replies whose batches were lost", (evaluator) => {
    before(evaluator.leadership, "following", () => {
      evaluator.batches.releasedSequence = evaluator.overlay.open.sequence;
    });
  }),
  inEvaluator(
    "the sweeper deletes a key that storage called expired without checking it again",
    ({ session }, sweeper) => {
      sweeper["expirer"]["expire"] = (key) => {
        session.delete(key);
        return true;
      };
    },
  ),
  inStorage(
    "each fragment of a batch is applied at once instead of together with the last one",
    (storage) => {
      const log = storage["log"];
      around(log, "entryToApply", (entryToApply, group, index) => {
        const entry = entryToApply(group, index);
        if (entry.payload.length === 0 || (entry.payload[1]! & PayloadFlag.fragment) === 0) return entry;
        const payload = Buffer.from(entry.payload);
        payload[1] = 0;
        payload.writeUInt32BE(0, PAYLOAD_HEADER_BYTES - 4);
        return { ...entry, payload };
      });
    },
  ),
  inEvaluator(
    "a transaction that runs as a long write is sealed into a batch halfway through",
    (evaluator) => {
      const sealed = (resume: () => void): void => {
        evaluator.batches.seal();
        if (!evaluator.available) return;
        evaluator.longWrites.session.effects.mark();
        resume();
      };
      const { longWrites } = evaluator;
      around(longWrites, "run", (run, start, done) => {
        run(function* (session) {
          for (const step of start(session)) yield step === "pause" ? sealed : step;
        }, done);
      });
    },
  ),
  inEvaluator("a change to a watched key goes unnoticed by its watchers", ({ watches }) => {
    watches.touch = (): void => undefined;
  }),
  inEvaluator("the sweeper evaluates keys while another command has staged rows", (evaluator, sweeper) => {
    let isBlind = false;
    let { busy } = evaluator;
    Object.defineProperty(evaluator, "busy", {
      get: () => !isBlind && busy,
      set: (isBusy: boolean) => {
        busy = isBusy;
      },
    });
    evaluator.whenFree = (task): void => task();
    // The sweeper may write into the batch of an evaluation that then writes nothing itself. Seal that batch, or
    // the sweeper's write would wait there for ever.
    around(evaluator.longWrites, "run", (run, start, done) => {
      run(start, (sequence) => {
        done(sequence);
        evaluator.batches.timing.schedule();
      });
    });
    const asIfIdle = (run: () => void): void => {
      isBlind = true;
      run();
      isBlind = false;
    };
    const checks = sweeper["checks"];
    around(checks, "evaluate", (evaluate, check, attempt) => asIfIdle(() => evaluate(check, attempt)));
  }),
  inEvaluator(
    "elements of a deleted collection come back with the next collection of the same name",
    ({ session }) => {
      around(session, "newVersion", (newVersion) => ({ ...newVersion(), versionMs: 1, versionCounter: 0 }));
    },
  ),
  inEvaluator("the sweeper keeps resting after rows have changed", (_, sweeper) => {
    Object.defineProperty(sweeper, "appliedIndex", { get: () => 0 });
  }),
  inStorage("the sweeper rests although a key is still going to expire", (storage) => {
    around(storage, "readTallies", (readTallies, group, space) =>
      readTallies(group, space).map((tally) => ({ ...tally, firstMs: { keys: 0, fields: 0 } })),
    );
  }),
  inEvaluator("a watcher that ends within a long write leaves its keys", ({ watches }) => {
    around(watches, "unwatch", (unwatch, watcher) => {
      const asked = watches["asked"];
      unwatch(watcher);
      watches["asked"] = asked;
    });
  }),
  inStorage(
    "a long read goes on after its storage has failed",
    (storage) => void Object.defineProperty(storage, "hasFailed", { value: false }),
  ),
  inEvaluator("watches survive a loss of leadership", ({ watches }) => {
    watches.touchAll = (): void => undefined;
  }),
];
