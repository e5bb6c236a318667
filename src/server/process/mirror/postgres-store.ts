// A mirror in PostgreSQL: the tables basalt_catalog and basalt_routes.
import { DatabaseError, Pool } from "pg";
import { CALL_MS, KEPT_VERSIONS } from "./mirror-store";
import type { MirrorEntry, MirrorStore } from "./mirror-store";

const UNDEFINED_TABLE = "42P01";

/** The lock keeps two nodes from creating the same table at once, which PostgreSQL reports as an error. */
const CREATE = `
  SELECT pg_advisory_xact_lock(hashtext('basalt_catalog'));
  CREATE TABLE IF NOT EXISTS basalt_catalog (
    cluster_id text, version bigint, catalog jsonb NOT NULL, PRIMARY KEY (cluster_id, version));
  CREATE TABLE IF NOT EXISTS basalt_routes (
    only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
    cluster_id text NOT NULL, version bigint NOT NULL, routes jsonb NOT NULL)`;

const ADD_VERSION = `
  WITH old AS (DELETE FROM basalt_catalog WHERE cluster_id = $1 AND version <= $2::bigint - ${KEPT_VERSIONS})
  INSERT INTO basalt_catalog VALUES ($1, $2, $3) ON CONFLICT DO NOTHING`;

const SET_ROUTES = `
  INSERT INTO basalt_routes AS stored (cluster_id, version, routes) VALUES ($1, $2, $3)
  ON CONFLICT (only_row) DO UPDATE SET cluster_id = $1, version = $2, routes = $3
  WHERE stored.routes <> $3 AND (stored.cluster_id <> $1 OR stored.version <= $2)`;

export class PostgresStore implements MirrorStore {
  private readonly pool: Pool;

  constructor(connectionString: string) {
    this.pool = new Pool({
      connectionString,
      max: 1,
      connectionTimeoutMillis: CALL_MS,
      query_timeout: CALL_MS,
    });
    // An idle connection has broken. The pool drops it, and the next call reports what is wrong.
    this.pool.on("error", () => undefined);
  }

  addVersion(entry: MirrorEntry): Promise<void> {
    return this.write(ADD_VERSION, entry);
  }

  setRoutes(entry: MirrorEntry): Promise<void> {
    return this.write(SET_ROUTES, entry);
  }

  async routes(): Promise<string | undefined> {
    const { rows } = await this.pool.query<{ text: string }>(
      "SELECT routes::text AS text FROM basalt_routes",
    );
    return rows[0]?.text;
  }

  close(): Promise<void> {
    return this.pool.end();
  }

  /** If the tables exist, the user needs no right to create any. */
  private async write(statement: string, { cluster, version, json }: MirrorEntry): Promise<void> {
    try {
      await this.pool.query(statement, [cluster, version, json]);
    } catch (error) {
      if (!(error instanceof DatabaseError) || error.code !== UNDEFINED_TABLE) throw error;
      await this.pool.query(CREATE);
      await this.pool.query(statement, [cluster, version, json]);
    }
  }
}
