// All commands that the rules of a user can name, with their categories. Pure.
import { ABSENT_COMMANDS, LATER_COMMANDS } from "./absent-commands";

/** In the order in which Redis lists them. Modules add their own. */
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
];

/** Shared by the commands of one type of a module, such as TOPK.ADD and TOPK.LIST. */
export interface CommandModule {
  /** Their own ACL category. */
  readonly category: string;
}

/** A command or subcommand of the command table. */
export interface TableCommand {
  /** The full name: "client|id". */
  readonly name: string;
  readonly spec: { readonly categories: readonly string[]; readonly module?: CommandModule };
  readonly subcommands: readonly TableCommand[];
}

/** The categories that modules add, in the order of their commands. */
export function moduleCategoriesOf(table: readonly TableCommand[]): readonly string[] {
  return [...new Set(table.flatMap(({ spec }) => spec.module?.category ?? []))];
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
  private readonly byCategory = new Map<string, RuledCommand[]>();
  readonly moduleCategories: readonly string[];

  constructor(table: readonly TableCommand[]) {
    this.moduleCategories = moduleCategoriesOf(table);
    for (const category of CATEGORIES.concat(this.moduleCategories)) this.byCategory.set(category, []);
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
    const isShared = !LATER_COMMANDS.test(name);
    const command = { name, index, isSubcommand, isShared, subcommands: [] };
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
