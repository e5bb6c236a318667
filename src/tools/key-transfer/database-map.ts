// Which database of the target gets the keys of a database of the source (--database-map).

/** Servers refuse this number wherever a command names a database. */
const NO_DATABASE = -1;

export class DatabaseMap {
  private readonly sources: ReadonlyMap<number, number>;

  /** No two sources in `targets` have the same target. */
  constructor(
    private readonly targets: ReadonlyMap<number, number> = new Map(),
    private readonly hasFirstOnly = false,
  ) {
    this.sources = new Map([...targets].map(([source, target]) => [target, source]));
  }

  /** The same for equal maps, and empty if all databases keep their numbers. */
  get text(): string {
    return [...this.targets].map(String).sort().join(" ");
  }

  /** A database keeps its number, unless the map names it or has given that number to another one. Databases are never mixed. */
  targetOf(source: number): number {
    const target = this.targets.get(source) ?? (this.sources.has(source) ? NO_DATABASE : source);
    return this.hasFirstOnly && target !== 0 ? NO_DATABASE : target;
  }

  /** For a target in cluster mode, which has only database 0. */
  withFirstOnly(): DatabaseMap {
    return new DatabaseMap(this.targets, true);
  }

  /** Undefined if no database of the source goes there. */
  sourceOf(target: number): number | undefined {
    return this.sources.get(target) ?? (this.targets.has(target) ? undefined : target);
  }
}

/** Explains the error with which the target has refused to select a database. */
export function noDatabase(error: string): string {
  return `${error}. Choose a free database with --database-map`;
}
