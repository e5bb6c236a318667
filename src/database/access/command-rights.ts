// The commands that a user may run. Rules change them one after another, as in Redis:
//
//   +@all -@dangerous +info      all commands but the dangerous ones, and INFO
//   -@all +@read +select|0       all commands that read, and SELECT if its first argument is 0
//
// The rules themselves are not kept. `describe` finds short ones with the same result, with the algorithm of Redis 7.0, so
// that ACL LIST replies the same.
import type { ByteString } from "../../base/primitives/index";
import { CATEGORIES } from "./command-catalog";
import type { CommandCatalog, RuledCommand } from "./command-catalog";

export class CommandRights {
  /** By the command's number in the catalog: 1 if it is allowed. */
  private allowed: Uint8Array;
  /** First arguments with which a command may run that is not allowed otherwise. */
  private firstArguments = new Map<string, ByteString[]>();
  /** +@all was the last rule for all commands, so commands of later versions are allowed, too. */
  private includesLater = false;
  /** Every command is allowed. */
  allowsAll = false;

  constructor(private readonly catalog: CommandCatalog) {
    this.allowed = new Uint8Array(catalog.size);
  }

  copy(): CommandRights {
    const copy = new CommandRights(this.catalog);
    copy.allowed = this.allowed.slice();
    copy.firstArguments = new Map([...this.firstArguments].map(([name, words]) => [name, [...words]]));
    copy.includesLater = this.includesLater;
    copy.allowsAll = this.allowsAll;
    return copy;
  }

  /** Whether a command may run, by its full name. `argument` is the word behind that name, if there is one. */
  allows(name: string, argument: ByteString | undefined): boolean {
    const index = this.catalog.find(name)?.index ?? -1;
    if (this.allowsAll || this.allowed[index] === 1) return true;
    if (argument === undefined || this.firstArguments.size === 0) return false;
    const lowerCase = argument.toLowerCase();
    return this.firstArguments.get(name)?.some((word) => word.toLowerCase() === lowerCase) === true;
  }

  setAll(isAllowed: boolean): void {
    this.allowed.fill(isAllowed ? 1 : 0);
    this.firstArguments.clear();
    this.includesLater = isAllowed;
    this.allowsAll = isAllowed;
  }

  /** Allows or forbids a command and its subcommands. */
  set(command: RuledCommand, isAllowed: boolean): void {
    this.firstArguments.delete(command.name);
    for (const { index } of [command, ...command.subcommands]) this.allowed[index] = isAllowed ? 1 : 0;
    if (!isAllowed) this.allowsAll = false;
  }

  /** Returns false if there is no such category. */
  setCategory(category: string, isAllowed: boolean): boolean {
    const commands = this.catalog.inCategory(category);
    for (const command of commands ?? []) this.set(command, isAllowed);
    return commands !== undefined;
  }

  allowFirstArgument({ name }: RuledCommand, argument: ByteString): void {
    const words = this.firstArguments.get(name) ?? [];
    if (words.some((word) => word.toLowerCase() === argument.toLowerCase())) return;
    this.firstArguments.set(name, [...words, argument]);
  }

  /** Rules that lead to these rights. */
  describe(): ByteString {
    const rules = [this.includesLater ? "+@all" : "-@all"];
    const described = new CommandRights(this.catalog);
    described.setAll(this.includesLater);
    // Adds the categories of which most commands differ, those that fit best first.
    const sign = this.includesLater ? "-" : "+";
    const left = this.copy();
    const categories = new Set(CATEGORIES);
    for (let best = left.bestOf(categories); best !== undefined; best = left.bestOf(categories)) {
      categories.delete(best);
      rules.push(`${sign}@${best}`);
      described.setCategory(best, !this.includesLater);
      left.setCategory(best, this.includesLater);
    }
    for (const category of this.catalog.moduleCategories) {
      const commands = this.catalog.inCategory(category)!;
      const isAllowed = commands.every(({ index }) => this.allowed[index] === 1);
      const isUniform = isAllowed || commands.every(({ index }) => this.allowed[index] === 0);
      if (!isUniform || commands.every(({ index }) => this.allowed[index] === described.allowed[index]))
        continue;
      rules.push(`${isAllowed ? "+" : "-"}@${category}`);
      described.setCategory(category, isAllowed);
    }
    for (const command of this.catalog.commands) {
      this.describeOne(command, described, rules);
      for (const subcommand of command.subcommands) this.describeOne(subcommand, described, rules);
    }
    return rules.join(" ");
  }

  /** The category that has the fewest commands to which its rule would not apply, if it fits most of its commands. */
  private bestOf(categories: ReadonlySet<string>): string | undefined {
    let best: string | undefined;
    let fewestOthers = Infinity;
    let mostFitting = 0;
    for (const category of categories) {
      let fitting = 0;
      let others = 0;
      for (const { index, isShared } of this.catalog.inCategory(category)!) {
        if (!isShared) continue;
        if ((this.allowed[index] === 1) !== this.includesLater) fitting++;
        else others++;
      }
      if (fitting <= others) continue;
      if (others > fewestOthers || (others === fewestOthers && fitting <= mostFitting)) continue;
      best = category;
      fewestOthers = others;
      mostFitting = fitting;
    }
    return best;
  }

  private describeOne(command: RuledCommand, described: CommandRights, rules: string[]): void {
    const { index, name } = command;
    const isAllowed = this.allowed[index] === 1;
    if (this.allowed[index] !== described.allowed[index]) {
      rules.push((isAllowed ? "+" : "-") + name);
      described.set(command, isAllowed);
    }
    if (isAllowed) return;
    for (const argument of this.firstArguments.get(name) ?? []) rules.push(`+${name}|${argument}`);
  }
}
