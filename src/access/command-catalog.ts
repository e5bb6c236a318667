// All commands that the rules of a user can name, with their categories. Pure.
import { ABSENT_COMMANDS, LATER_COMMANDS, MODULE_CATEGORIES } from "./absent-commands";

/** In the order in which Redis lists them. */
export const CATEGORIES: readonly string[] = [
  "keyspace",
  "read",
  "write",
  "set",
  "sortedset",
  "list",
  "hash",
  "string",
  "bitmap",
  "hyperloglog",
  "geo",
  "stream",
  "pubsub",
  "admin",
  "fast",
  "slow",
  "blocking",
  "dangerous",
  "connection",
  "transaction",
  "scripting",
  ...MODULE_CATEGORIES,
];

/** A command or subcommand of the command table. */
export interface TableCommand {
  /** The full name: "client|id". */
  readonly name: string;
  readonly spec: { readonly categories: readonly string[] };
  readonly subcommands: readonly TableCommand[];
}

export interface RuledCommand {
  readonly name: string;
  /** Its number in the catalog, from 0. */
  readonly index: number;
  readonly isSubcommand: boolean;
  /** Redis 7.0 has it, too. Only such commands decide by which categories rights are described. */
  readonly isShared: boolean;
  readonly subcommands: RuledCommand[];
}

export class CommandCatalog {
  /** Without subcommands. */
  readonly commands: RuledCommand[] = [];
  private readonly byName = new Map<string, RuledCommand>();
  private readonly byCategory = new Map<string, RuledCommand[]>(CATEGORIES.map((category) => [category, []]));

  constructor(table: readonly TableCommand[]) {
    for (const command of table) {
      this.add(command.name, command.spec.categories);
      for (const { name, spec } of command.subcommands) this.add(name, spec.categories);
    }
    // Containers first: a subcommand belongs to one.
    const absent = ABSENT_COMMANDS.filter(({ name }) => !this.byName.has(name));
    for (const { name, categories } of absent) if (!name.includes("|")) this.add(name, categories);
    for (const { name, categories } of absent) if (name.includes("|")) this.add(name, categories);
  }

  private add(name: string, categories: readonly string[]): void {
    const container = name.includes("|") ? this.byName.get(name.slice(0, name.indexOf("|"))) : undefined;
    const index = this.byName.size;
    const isSubcommand = container !== undefined;
    const command = { name, index, isSubcommand, isShared: !LATER_COMMANDS.test(name), subcommands: [] };
    (container?.subcommands ?? this.commands).push(command);
    this.byName.set(name, command);
    for (const category of categories) this.byCategory.get(category)?.push(command);
  }

  /** By full name, in any case. */
  find(name: string): RuledCommand | undefined {
    return this.byName.get(name) ?? this.byName.get(name.toLowerCase());
  }

  /** The commands and subcommands of a category, which may be in any case. */
  inCategory(category: string): readonly RuledCommand[] | undefined {
    return this.byCategory.get(category.toLowerCase());
  }

  /** The number of commands and subcommands. */
  get size(): number {
    return this.byName.size;
  }
}
