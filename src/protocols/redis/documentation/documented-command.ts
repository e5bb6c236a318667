// The types behind COMMAND DOCS. Versions and arguments are those of Redis's commands. Summaries and
// complexities are written for Basalt; a complexity describes Basalt's implementation where it differs from Redis's.

export type ArgumentType =
  | "string"
  | "integer"
  | "double"
  | "key"
  | "pattern"
  | "unix-time"
  | "pure-token"
  | "oneof"
  | "block";

export interface DocumentedArgument {
  readonly name: string;
  readonly type: ArgumentType;
  /** The key specification of the command that finds this key. */
  readonly keySpecification: number | undefined;
  /** The fixed word before the argument. For a pure token, the word itself. */
  readonly token: string | undefined;
  readonly since: string | undefined;
  readonly deprecatedSince: string | undefined;
  readonly flags: readonly ("optional" | "multiple" | "multiple_token")[];
  readonly arguments: readonly DocumentedArgument[];
}

export interface DocumentedCommand {
  readonly since: string;
  readonly complexity: string;
  readonly summary: string;
  readonly arguments: readonly DocumentedArgument[];
  readonly deprecatedSince: string | undefined;
}

/** One row of the tables. `notation` is explained in argument-notation.ts. */
export type DocumentationRow = readonly [
  name: string,
  since: string,
  complexity: string,
  summary: string,
  notation: string,
  deprecatedSince?: string,
];
