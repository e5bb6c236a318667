// A case brings about one kind of problem, does what health advises, and sees the problem go.
import type { Problem } from "../../../../../src/cluster/control/health/problems";
import { ArchiveFiles } from "../../../../../src/storage/archive-files/index";
import type { Scheduler } from "../../../../../src/base/primitives/index";
import { BareCluster, isShortage } from "../../../../sim/recovery/bare-cluster";
import type { BareOptions } from "../../../../sim/recovery/bare-cluster";
import { MemoryObjects } from "../../../../sim/storage/memory-objects";

export interface AdviceCase {
  /** One of `PROBLEM_KINDS`. */
  readonly kind: string;
  /** The part of the advice that this case follows. */
  readonly advice: string;
  run(): Promise<void>;
}

/** An archive's store that can refuse requests. */
export class Store {
  readonly refused = new Set<"put" | "get" | "delete">();
  /** The names of the files in a cold storage class. */
  readonly cold = new Set<string>();

  constructor(readonly objects = new Map<string, Buffer>()) {}

  readonly filesFor = (life: Scheduler): ArchiveFiles => {
    const arrives = async (request: "put" | "get" | "delete"): Promise<void> => {
      await new Promise<void>((resolve) => life.after(1, resolve));
      if (this.refused.has(request)) throw new Error("access denied");
    };
    return new ArchiveFiles(new MemoryObjects(this.objects, arrives, 1000, this.cold), "/archive");
  };
}

export interface Scene {
  readonly cluster: BareCluster;
  readonly store: Store;
  /** A case may replace it, to ask another node than the first that runs. */
  problems: () => readonly Problem[];
}

export interface SimulatedCase extends Omit<AdviceCase, "run"> {
  readonly problem: RegExp;
  readonly options?: BareOptions;
  /** Causes the problem in a healthy cluster. Returns the function that follows the advice. */
  readonly cause: (scene: Scene) => (() => unknown) | Promise<() => unknown>;
}

/** Some problems are shown for ten minutes. */
const GONE_MS = 700_000;

export function simulated({ kind, advice, problem, options, cause }: SimulatedCase): AdviceCase {
  const run = (): Promise<void> => {
    const store = new Store();
    const archiveFor = (life: Scheduler) => () => Promise.resolve(store.filesFor(life));
    const cluster = new BareCluster({ archiveFor, ...options });
    const scene: Scene = {
      cluster,
      store,
      problems: () => (cluster.running.length === 0 ? [] : cluster.problems()),
    };
    const shown = (): string => JSON.stringify(scene.problems());
    return cluster.run(async () => {
      await cluster.found();
      const follow = await cause(scene);
      const isAdvised = ({ text, nextStep }: Problem): boolean =>
        problem.test(text) && nextStep.includes(advice);
      await cluster.until(
        () => `health advises that: ${shown()}`,
        () => scene.problems().some(isAdvised),
      );
      await follow();
      await cluster.until(
        () => `the problem is gone: ${shown()}`,
        // Advice that removes nodes leads to the next problem, which has cases of its own.
        () => scene.problems().every((each) => kind !== "fewNodes" && isShortage(each)),
        GONE_MS,
      );
      await cluster.untilHealthy();
    });
  };
  return { kind, advice, run };
}
