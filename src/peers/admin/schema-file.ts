// Reads a schema from src/proto/. The compiler does not copy schemas to build/, so they are read from the sources.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ServiceSchema } from "../../proto/index";

const SCHEMAS = join(__dirname, "../../../../src/proto");

export function readSchema(fileName: string): ServiceSchema {
  return new ServiceSchema(fileName, schemaText(fileName));
}

export function schemaText(fileName: string): string {
  return readFileSync(join(SCHEMAS, fileName), "utf8");
}
