// Canaries of one node.
import { assert } from "../../src/base/index";
import type { Evaluator } from "../../src/kv/index";
import { PAYLOAD_HEADER_BYTES, PayloadFlag } from "../../src/storage/index";
import type { StorageListener } from "../../src/storage/index";
import type { StoredEntry } from "../../src/storage/types";
import type { ProcessCanary } from "./canary";
import type { Sabotage } from "./sim-node";
import { MemoryStorage } from "./storage/memory-storage";

/** The hot rows of lost batches stay in memory. */
export function keepLostRows(evaluator: Evaluator): void {
  const overlay = evaluator.overlay;
  const clear = overlay.clear.bind(overlay);
  overlay.clear = (open): void => {
    const { cache } = overlay;
    const clearRows = cache.clear.bind(cache);
    cache.clear = (): void => undefined;
    clear(open);
    cache.clear = clearRows;
  };
}

/** A log batch that is written in place is not synced, if `applies`. */
function skipSyncsInPlace(storage: MemoryStorage, applies: () => boolean): void {
  const disk = storage["disk"];
  const submit = storage.submitLogInPlace.bind(storage);
  storage.submitLogInPlace = (batch): boolean => {
    const sync = disk.syncLog.bind(disk);
    if (applies()) disk.syncLog = (): void => undefined;
    const isSynced = submit(batch);
    disk.syncLog = sync;
    return isSynced;
  };
}

export const CANARIES: readonly ProcessCanary<Sabotage>[] = [
  {
    name: "a write leaves the run of its row as it is",
    sabotage: {
      evaluator: ({ overlay }) => {
        overlay.cache.runs.changed = (): void => undefined;
      },
    },
  },
  {
    name: "the committed view takes a cached node that is not committed",
    sabotage: {
      evaluator: ({ overlay }) => {
        const { nodes } = overlay.cache;
        const find = nodes.find.bind(nodes);
        nodes.find = (...wanted): ReturnType<typeof find> => {
          const node = find(...wanted);
          return node && { ...node, sequence: 0 };
        };
      },
    },
  },
  {
    name: "a write is acknowledged when it is written to the log, before the sync",
    sabotage: { fsync: "never" },
  },
  {
    name: "a batch that was written in place counts as synced although nothing synced it",
    sabotage: { storage: (storage) => skipSyncsInPlace(storage, () => true) },
  },
  {
    name: "a batch that only a light load lets sync in place counts as synced although nothing synced it",
    sabotage: {
      evaluator: ({ awaiting, storage }) => {
        let isByLightLoad = false;
        const seal = awaiting.seal.bind(awaiting);
        awaiting.seal = (batch): boolean => {
          const mostWait = awaiting["mostWait"];
          const isAwaited = seal(batch);
          isByLightLoad = isAwaited && !mostWait;
          return isAwaited;
        };
        assert(storage instanceof MemoryStorage, "the node uses the simulated storage");
        skipSyncsInPlace(storage, () => isByLightLoad);
      },
    },
  },
  {
    name: "entries are reported as applied before the apply thread has applied them",
    sabotage: {
      storage: (storage) => {
        let listener: StorageListener | undefined;
        const early: (() => void)[] = [];
        const listen = storage.listen.bind(storage);
        storage.listen = (given): void => {
          listener = given;
          listen(given);
        };
        const submitApply = storage.submitApply.bind(storage);
        storage.submitApply = (group, lastIndex): void => {
          submitApply(group, lastIndex);
          early.push(() => listener?.applied(group, lastIndex));
        };
        const deliver = storage.deliver.bind(storage);
        storage.deliver = (): boolean => {
          for (const report of early.splice(0)) report();
          return deliver();
        };
      },
    },
  },
  {
    name: "a reply is released one batch too early",
    sabotage: {
      evaluator: (evaluator) => {
        const finish = evaluator.finish.bind(evaluator);
        evaluator.finish = (): number => {
          const sequence = finish();
          return sequence - 1 > evaluator.releasedSequence ? sequence - 1 : Math.min(sequence, 0);
        };
      },
    },
  },
  {
    name: "the hot rows of lost batches stay in memory",
    sabotage: {
      evaluator: keepLostRows,
    },
  },
  {
    name: "a command hides an expired key without deleting it",
    sabotage: {
      sweeper: (sweeper, { session }) => {
        let sweeping = false;
        for (const checks of [sweeper["checks"], sweeper["expirer"]["checks"]]) {
          const evaluate = checks.evaluate.bind(checks);
          checks.evaluate = (check, attempt): void => {
            sweeping = true;
            evaluate(check, attempt);
            sweeping = false;
          };
        }
        const meetExpired = session.lifecycle.meetExpired.bind(session.lifecycle);
        session.lifecycle.meetExpired = (database, userKey, row) =>
          sweeping ? meetExpired(database, userKey, row) : null;
      },
    },
  },
  {
    name: "a loss of leadership releases replies whose batches were lost",
    sabotage: {
      evaluator: (evaluator) => {
        const following = evaluator.leadership.following.bind(evaluator.leadership);
        evaluator.leadership.following = (): void => {
          evaluator.batches.releasedSequence = evaluator.overlay.open.sequence;
          following();
        };
      },
    },
  },
  {
    name: "the sweeper deletes a key that storage called expired without checking it again",
    sabotage: {
      sweeper: (sweeper, { session }) => {
        sweeper["expirer"]["expire"] = (key) => {
          session.delete(key);
          return true;
        };
      },
    },
  },
  {
    name: "each fragment of a batch is applied at once instead of together with the last one",
    sabotage: {
      storage: (storage) => {
        const log = storage["log"];
        const entryToApply = log.entryToApply.bind(log);
        log.entryToApply = (group, index): StoredEntry => {
          const entry = entryToApply(group, index);
          if (entry.payload.length === 0 || (entry.payload[1]! & PayloadFlag.fragment) === 0) return entry;
          const payload = Buffer.from(entry.payload);
          payload[1] = 0;
          payload.writeUInt32BE(0, PAYLOAD_HEADER_BYTES - 4);
          return { ...entry, payload };
        };
      },
    },
  },
  {
    name: "a transaction that runs as a long write is sealed into a batch halfway through",
    sabotage: {
      evaluator: (evaluator) => {
        const sealed = (resume: () => void): void => {
          evaluator.batches.seal();
          if (!evaluator.available) return;
          evaluator.longWrites.session.effects.mark();
          resume();
        };
        const { longWrites } = evaluator;
        const run = longWrites.run.bind(longWrites);
        longWrites.run = (start, done): void => {
          run(function* (session) {
            for (const step of start(session)) yield step === "pause" ? sealed : step;
          }, done);
        };
      },
    },
  },
  {
    name: "a change to a watched key goes unnoticed by its watchers",
    sabotage: {
      evaluator: ({ watches }) => {
        watches.touch = (): void => undefined;
      },
    },
  },
  {
    name: "the sweeper evaluates keys while another command has staged rows",
    sabotage: {
      sweeper: (sweeper, evaluator) => {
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
        const { longWrites } = evaluator;
        const run = longWrites.run.bind(longWrites);
        longWrites.run = (start, done): void => {
          run(start, (sequence) => {
            done(sequence);
            evaluator.batches.timing.schedule();
          });
        };
        const asIfIdle = (run: () => void): void => {
          isBlind = true;
          run();
          isBlind = false;
        };
        const checks = sweeper["checks"];
        const evaluate = checks.evaluate.bind(checks);
        checks.evaluate = (check, attempt): void => asIfIdle(() => evaluate(check, attempt));
      },
    },
  },
  {
    name: "elements of a deleted collection come back with the next collection of the same name",
    sabotage: {
      evaluator: ({ session }) => {
        const newVersion = session.newVersion.bind(session);
        session.newVersion = () => ({ ...newVersion(), versionMs: 1, versionCounter: 0 });
      },
    },
  },
  {
    name: "the sweeper keeps resting after rows have changed",
    sabotage: {
      sweeper: (sweeper) => {
        Object.defineProperty(sweeper, "appliedIndex", { get: () => 0 });
      },
    },
  },
  {
    name: "the sweeper rests although a key is still going to expire",
    sabotage: {
      storage: (storage) => {
        const readTallies = storage.readTallies.bind(storage);
        storage.readTallies = (group, space) =>
          readTallies(group, space).map((tally) => ({ ...tally, firstMs: { keys: 0, fields: 0 } }));
      },
    },
  },
  {
    name: "a watcher that ends within a long write leaves its keys",
    sabotage: {
      evaluator: ({ watches }) => {
        const unwatch = watches.unwatch.bind(watches);
        watches.unwatch = (watcher): void => {
          const asked = watches["asked"];
          unwatch(watcher);
          watches["asked"] = asked;
        };
      },
    },
  },
  {
    name: "a long read goes on after its storage has failed",
    sabotage: { storage: (storage) => void Object.defineProperty(storage, "hasFailed", { value: false }) },
  },
  {
    name: "watches survive a loss of leadership",
    sabotage: {
      evaluator: ({ watches }) => {
        watches.touchAll = (): void => undefined;
      },
    },
  },
];
