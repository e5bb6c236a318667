// A selector: commands, keys and channels that belong together. A command may run if one selector of its user allows all
// of it. Every user has a root selector, and rules in parentheses add others:
//
//   +get ~cache:* (+set ~own:*)      GET of cache:1 and SET of own:1, but no SET of cache:1
import type { ByteString } from "../../base/primitives/index";
import { Glob } from "../../base/primitives/index";
import type { CommandCatalog } from "./command-catalog";
import { CommandRights } from "./command-rights";

// Why a rule is refused, in Redis's words.
export const RULE_UNKNOWN = "Unknown command or category name in ACL";
const RULE_SYNTAX = "Syntax error";
const RULE_ALL_KEYS =
  "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns";
const RULE_ALL_CHANNELS =
  "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels";
const RULE_FIRST_ARGUMENT = "Allowing first-arg of a subcommand is not supported";

export interface KeyPattern {
  readonly pattern: ByteString;
  readonly glob: Glob;
  readonly mayRead: boolean;
  readonly mayWrite: boolean;
}

export interface ChannelPattern {
  readonly pattern: ByteString;
  readonly glob: Glob;
}

/** Keeps the order in which the patterns were first given. */
class Patterns<Entry extends ChannelPattern> {
  readonly all: Entry[] = [];
  private readonly places = new Map<ByteString, number>();

  constructor(entries: readonly Entry[] = []) {
    for (const entry of entries) this.set(entry);
  }

  get(pattern: ByteString): Entry | undefined {
    return this.all[this.places.get(pattern) ?? this.all.length];
  }

  set(entry: Entry): void {
    const place = this.places.get(entry.pattern) ?? this.all.length;
    this.places.set(entry.pattern, place);
    this.all[place] = entry;
  }
}

export class Selector {
  commands: CommandRights;
  allowsAllKeys = false;
  allowsAllChannels = false;
  private keyPatterns = new Patterns<KeyPattern>();
  private channelPatterns = new Patterns<ChannelPattern>();

  constructor(private readonly catalog: CommandCatalog) {
    this.commands = new CommandRights(catalog);
  }

  get keys(): readonly KeyPattern[] {
    return this.keyPatterns.all;
  }

  get channels(): readonly ChannelPattern[] {
    return this.channelPatterns.all;
  }

  get allowsAll(): boolean {
    return this.commands.allowsAll && this.allowsAllKeys && this.allowsAllChannels;
  }

  copy(): Selector {
    const copy = new Selector(this.catalog);
    copy.commands = this.commands.copy();
    copy.allowsAllKeys = this.allowsAllKeys;
    copy.keyPatterns = new Patterns(this.keys);
    copy.allowsAllChannels = this.allowsAllChannels;
    copy.channelPatterns = new Patterns(this.channels);
    return copy;
  }

  /** Applies a rule. Returns the reason if it is refused. */
  apply(rule: ByteString): string | undefined {
    switch (rule.toLowerCase()) {
      case "allkeys":
      case "~*":
        return this.setKeys(true);
      case "resetkeys":
        return this.setKeys(false);
      case "allchannels":
      case "&*":
        return this.setChannels(true);
      case "resetchannels":
        return this.setChannels(false);
      case "allcommands":
      case "+@all":
        return void this.commands.setAll(true);
      case "nocommands":
      case "-@all":
        return void this.commands.setAll(false);
    }
    const sign = rule[0];
    if (sign === "~" || sign === "%") return this.addKeys(rule);
    if (sign === "&") return this.addChannel(rule.slice(1));
    if (sign !== "+" && sign !== "-") return RULE_SYNTAX;
    if (rule[1] === "@") {
      return this.commands.setCategory(rule.slice(2), sign === "+") ? undefined : RULE_UNKNOWN;
    }
    return sign === "+" ? this.allow(rule.slice(1)) : this.forbid(rule.slice(1));
  }

  private setKeys(allowsAll: boolean): undefined {
    this.allowsAllKeys = allowsAll;
    this.keyPatterns = new Patterns();
  }

  private setChannels(allowsAll: boolean): undefined {
    this.allowsAllChannels = allowsAll;
    this.channelPatterns = new Patterns();
  }

  /** ~pattern, %R~pattern, %W~pattern, %RW~pattern. */
  private addKeys(rule: ByteString): string | undefined {
    if (this.allowsAllKeys) return RULE_ALL_KEYS;
    const [, access = "", pattern = ""] = /^([^~]*)~?(.*)$/s.exec(rule)!;
    if (access !== "" && !/^%(?:r?w?|wr)$/i.test(access)) return RULE_SYNTAX;
    if (access === "%" || hasSpaces(pattern)) return RULE_SYNTAX;
    const known = this.keyPatterns.get(pattern);
    const mayRead = access === "" || /r/i.test(access) || known?.mayRead === true;
    const mayWrite = access === "" || /w/i.test(access) || known?.mayWrite === true;
    this.keyPatterns.set({ pattern, glob: new Glob(pattern), mayRead, mayWrite });
    return undefined;
  }

  private addChannel(pattern: ByteString): string | undefined {
    if (this.allowsAllChannels) return RULE_ALL_CHANNELS;
    if (hasSpaces(pattern)) return RULE_SYNTAX;
    this.channelPatterns.set({ pattern, glob: new Glob(pattern) });
    return undefined;
  }

  /** +command, +command|subcommand, or +command|argument. */
  private allow(name: ByteString): string | undefined {
    const bar = name.lastIndexOf("|");
    const command = this.catalog.find(bar < 0 ? name : name.slice(0, bar));
    if (command === undefined) return RULE_UNKNOWN;
    if (bar < 0) return void this.commands.set(command, true);
    if (command.isSubcommand) return RULE_FIRST_ARGUMENT;
    if (bar + 1 === name.length) return RULE_SYNTAX;
    if (command.subcommands.length === 0) {
      return void this.commands.allowFirstArgument(command, name.slice(bar + 1));
    }
    const subcommand = this.catalog.find(name);
    if (subcommand === undefined) return RULE_UNKNOWN;
    return void this.commands.set(subcommand, true);
  }

  private forbid(name: ByteString): string | undefined {
    const command = this.catalog.find(name);
    if (command === undefined) return RULE_UNKNOWN;
    return void this.commands.set(command, false);
  }

  describeKeys(): ByteString {
    return this.allowsAllKeys ? "~*" : this.keys.map(ruleOfKeys).join(" ");
  }

  describeChannels(): ByteString {
    return this.allowsAllChannels ? "&*" : this.channels.map(({ pattern }) => `&${pattern}`).join(" ");
  }

  /** Rules that make an equal selector out of a new one. */
  describe(): ByteString {
    return this.describeWith(this.describeKeys());
  }

  /**
   * The same for the database. "~*" can be a pattern among others (%RW~*), but the rule "~*" allows all keys and replaces the
   * patterns.
   */
  describeForStorage(): ByteString {
    if (this.allowsAllKeys) return this.describe();
    const rules = this.keys.map((key) => ruleOfKeys(key).replace(/^~\*$/, "%RW~*"));
    return this.describeWith(rules.join(" "));
  }

  private describeWith(keys: ByteString): ByteString {
    const reset = this.allowsAllChannels ? "" : "resetchannels";
    const parts = [keys, reset, this.describeChannels(), this.commands.describe()];
    return parts.filter((part) => part !== "").join(" ");
  }
}

function ruleOfKeys({ pattern, mayRead, mayWrite }: KeyPattern): ByteString {
  const access = mayRead && mayWrite ? "" : mayRead ? "%R" : "%W";
  return `${access}~${pattern}`;
}

/** Names and patterns with spaces could not be written to a line of rules. */
export function hasSpaces(text: ByteString): boolean {
  return /[ \t\n\v\f\r]/.test(text) || text.includes("\0");
}
