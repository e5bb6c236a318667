// What a seed turns on, and the random numbers of each part. This is swarm testing (Groce et al., 2012): a run leaves most features,
// faults and commands out, so that the others meet far more often than in a run that has them all.
//
// Each choice depends only on the seed and a name. So a part can be dropped, or changed, without shifting the choices of the others.
import { createHash } from "node:crypto";
import { SeededRandom } from "../../src/base/primitives/index";

export interface Feature {
  /** Its share of the runs that have all that it needs. */
  readonly chance: number;
  /** Earlier features of the same table. */
  readonly needs?: readonly string[];
  readonly excludes?: readonly string[];
}

export type Features<Name extends string = string> = Readonly<Record<Name, Feature>>;

/** Counts of what has happened, by names for people. The hunt lists those that stay at 0. */
export type Figures = Readonly<Record<string, number>>;

export interface Choice {
  readonly seed: number;
  /** These features are on, with all that they need. */
  readonly with?: readonly string[] | undefined;
  /** These features, or single faults such as `fault-3`, are left out. */
  readonly without?: readonly string[] | undefined;
}

/** Every world has these. */
export const COMMON_FEATURES = {
  "few-faults": { chance: 0.6 },
  "few-commands": { chance: 0.5 },
  "few-keys": { chance: 0.3 },
  /** Nearly all commands concern the keys of one type. */
  "one-type": { chance: 0.4, excludes: ["few-keys"] },
  "one-database": { chance: 0.6 },
  /** Many keys and fields expire. */
  "short-lives": { chance: 0.2 },
  "rare-ways": { chance: 0.5 },
  /** Connections between nodes break all the time, while they carry requests. */
  "flaky-lanes": { chance: 0.3 },
  hiccups: { chance: 0.4 },
  ambushes: { chance: 0.6 },
} satisfies Features;

/** How much of its usual weight a kind keeps, in a run that has few kinds. */
const SHARES = [0, 0, 0, 0, 0.25, 1];

export class Swarm<Name extends string = string> {
  readonly seed: number;
  /** The features that are on, and the faults that have struck, each with a text for people. */
  readonly parts = new Map<string, string>();
  /** Hears of each mark that the product reaches. */
  onMark: ((name: string) => void) | undefined;
  /** While a check has a deadline, the product takes no rare way. Its needless refusals would be faults of all machines. */
  hasDeadline = false;
  private readonly without: ReadonlySet<string>;
  private readonly shares = new Map<string, number>();

  constructor(choice: Choice, features: Features<Name>) {
    this.seed = choice.seed;
    this.without = new Set(choice.without);
    const table: Features = features;
    const withNeeds = (name: string): string[] => [name, ...(table[name]?.needs ?? []).flatMap(withNeeds)];
    const forced = (choice.with ?? []).flatMap(withNeeds);
    const banned = forced.flatMap((name) => table[name]?.excludes ?? []);
    const drawn = new Set<string>();
    for (const [name, { chance, needs = [], excludes = [] }] of Object.entries(table)) {
      const fits = needs.every((each) => drawn.has(each)) && !excludes.some((each) => drawn.has(each));
      if (
        forced.includes(name) ||
        (fits && !banned.includes(name) && this.random(`has ${name}`).chance(chance))
      )
        drawn.add(name);
    }
    for (const name of drawn)
      if (withNeeds(name).every((each) => this.allows(each))) this.parts.set(name, name);
  }

  /** For a test that drives the run itself. */
  static only<Name extends string>(seed: number, ...names: readonly NoInfer<Name>[]): Swarm<Name> {
    return new Swarm({ seed }, Object.fromEntries(names.map((name) => [name, { chance: 1 }])) as Features);
  }

  has(feature: Name | keyof typeof COMMON_FEATURES): boolean {
    return this.parts.has(feature);
  }

  allows(part: string): boolean {
    return !this.without.has(part);
  }

  /** The same name gives the same numbers again. */
  random(name: string): SeededRandom {
    return new SeededRandom(createHash("sha1").update(`${this.seed} ${name}`).digest().readUIntBE(0, 6));
  }

  /** The share of its usual weight that a kind of fault or command has in this run. */
  shareOf(feature: Name | keyof typeof COMMON_FEATURES, kind: string): number {
    if (!this.has(feature)) return 1;
    const name = `${feature} ${kind}`;
    if (!this.shares.has(name)) this.shares.set(name, this.random(name).pick(SHARES));
    return this.shares.get(name)!;
  }
}

export type Weighted<T> = readonly [weight: number, item: T];

/** Undefined if all weights are 0. */
export function pickWeighted<T>(random: SeededRandom, items: readonly Weighted<T>[]): T | undefined {
  let at = random.fraction() * items.reduce((sum, [weight]) => sum + weight, 0);
  for (const [weight, item] of items) {
    if (at < weight) return item;
    at -= weight;
  }
  return undefined;
}
