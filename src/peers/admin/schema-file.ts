// Reads a schema from src/proto/. The compiler does not copy schemas to build/, so they are read from the sources.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ServiceSchema } from "../../proto/index";

const SCHEMAS = join(__dirname, "../../../../src/proto");
const ADMIN_SCHEMAS = [
  "raft-admin",
  "backups",
  "balancer",
  "basalt-admin",
  "replication",
  "resharding",
  "distribution",
];

/** The schemas of the services for administrators. No two of their methods have the same name. */
export function adminSchemas(): readonly ServiceSchema[] {
  return ADMIN_SCHEMAS.map((name) => readSchema(`${name}.proto`));
}

export function readSchema(fileName: string): ServiceSchema {
  return new ServiceSchema(fileName, schemaText(fileName));
}

export function schemaText(fileName: string): string {
  return readFileSync(join(SCHEMAS, fileName), "utf8");
}
