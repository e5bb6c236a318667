// A place outside the cluster that holds a copy of its catalog. docs/router.md has the keys and tables.

export interface MirrorEntry {
  readonly cluster: string;
  readonly version: number;
  readonly json: string;
}

/** Every call ends within seconds. Several nodes may write at the same time. */
export interface MirrorStore {
  /** Adds a version of the catalog, and deletes the versions that are `KEPT_VERSIONS` older, or more of them if they are large. */
  addVersion(entry: MirrorEntry): Promise<void>;
  /** Replaces the routes, unless the stored ones are a later version of the same cluster. */
  setRoutes(entry: MirrorEntry): Promise<void>;
  /** undefined if no node has published them. */
  routes(): Promise<string | undefined>;
  close(): Promise<void>;
}

export const KEPT_VERSIONS = 1000;
export const CALL_MS = 5000;
