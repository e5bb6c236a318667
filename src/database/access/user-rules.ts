// The rights and passwords of a user. Rules change it one after another. `describe` turns it into rules again, which
// ACL LIST shows, ACL SAVE writes to a file, and the database stores.
import { createHash, timingSafeEqual } from "node:crypto";
import type { ByteString } from "../../base/primitives/index";
import type { CommandCatalog } from "./command-catalog";
import type { Role } from "./roles";
import { Selector } from "./selector";

// Why a rule is refused, in Redis's words.
const RULE_NO_PASSWORD = "The password you are trying to remove from the user does not exist";
const RULE_PASSWORD_HASH =
  "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";

export interface RuleDefaults {
  readonly catalog: CommandCatalog;
  /** Whether new selectors allow all channels (acl-pubsub-default). */
  readonly allowsAllChannels: boolean;
}

/** A rule that was refused. */
export interface RefusedRule {
  readonly rule: ByteString;
  readonly reason: string;
}

export class UserRules {
  isEnabled = false;
  /** Every password is accepted. */
  needsNoPassword = false;
  /** The switch of `sanitize-payload`, if a rule has set it. Basalt always checks what RESTORE gets. */
  sanitizes: boolean | undefined;
  /** SHA-256 digests in hexadecimal digits. */
  passwords: readonly string[] = [];
  /** The password is that of the parameter `requirepass`. Only the default user begins so. */
  usesServerPassword = false;
  /** No rule changes them, not even `reset`. */
  roles: readonly Role[] = [];
  /** The time at which the passwords were stored. Empty if that is not known. */
  passwordVersion: ByteString = "";
  /** The first one is the root selector. */
  selectors: readonly Selector[];
  /** The result of `describe`, until a rule is applied. It takes a while to find, so it is kept with a stored user, too. */
  description: ByteString | undefined;

  constructor(private readonly defaults: RuleDefaults) {
    this.selectors = [this.newSelector()];
  }

  private newSelector(): Selector {
    const selector = new Selector(this.defaults.catalog);
    selector.allowsAllChannels = this.defaults.allowsAllChannels;
    return selector;
  }

  /** The default user of a new database, who may do everything. */
  static ofDefaultUser(catalog: CommandCatalog, password: ByteString): UserRules {
    const rules = new UserRules({ catalog, allowsAllChannels: true });
    rules.applyAll(["+@all", "~*", "on"]);
    rules.useServerPassword(password);
    return rules;
  }

  /** Takes the password of the parameter `requirepass`. No password is needed if that is empty. */
  useServerPassword(password: ByteString): void {
    this.applyAll(password === "" ? ["nopass"] : ["resetpass", `>${password}`]);
    this.usesServerPassword = true;
  }

  copy(defaults = this.defaults): UserRules {
    const selectors = this.selectors.map((selector) => selector.copy());
    return Object.assign(new UserRules(defaults), this, { defaults, selectors } as object);
  }

  get allowsAll(): boolean {
    return this.selectors.some((selector) => selector.allowsAll);
  }

  /** Applies rules up to the first one that is refused. */
  applyAll(rules: readonly ByteString[]): RefusedRule | undefined {
    for (const rule of rules) {
      const reason = this.apply(rule);
      if (reason !== undefined) return { rule, reason };
    }
    return undefined;
  }

  private apply(rule: ByteString): string | undefined {
    this.description = undefined;
    switch (rule.toLowerCase()) {
      case "":
        return undefined;
      case "on":
      case "off":
        this.isEnabled = rule.length === 2;
        return;
      case "sanitize-payload":
      case "skip-sanitize-payload":
        this.sanitizes = rule.length === 16;
        return;
      case "nopass":
      case "resetpass":
        return this.setPasswords([], rule.length === 6);
      case "clearselectors":
        this.selectors = this.selectors.slice(0, 1);
        return;
      case "reset":
        return this.reset();
    }
    const [sign] = rule;
    if (sign === ">" || sign === "#") return this.addPassword(rule);
    if (sign === "<" || sign === "!") return this.removePassword(rule);
    if (sign === "(" && rule.endsWith(")")) return this.addSelector(rule.slice(1, -1));
    return this.selectors[0]!.apply(rule);
  }

  private reset(): undefined {
    this.setPasswords([], false);
    this.isEnabled = false;
    this.sanitizes = true;
    this.selectors = [this.newSelector()];
  }

  private setPasswords(passwords: readonly string[], needsNone: boolean): undefined {
    this.passwords = passwords;
    this.needsNoPassword = needsNone;
    this.usesServerPassword = false;
  }

  private addPassword(rule: ByteString): string | undefined {
    const hash = hashIn(rule);
    if (hash === undefined) return RULE_PASSWORD_HASH;
    const { passwords } = this;
    return this.setPasswords(passwords.includes(hash) ? passwords : [...passwords, hash], false);
  }

  private removePassword(rule: ByteString): string | undefined {
    const hash = hashIn(rule);
    if (hash === undefined) return RULE_PASSWORD_HASH;
    if (!this.passwords.includes(hash)) return RULE_NO_PASSWORD;
    return this.setPasswords(
      this.passwords.filter((known) => known !== hash),
      this.needsNoPassword,
    );
  }

  private addSelector(rules: ByteString): string | undefined {
    const selector = this.newSelector();
    for (const rule of wordsOf(rules)) {
      const reason = selector.apply(rule);
      if (reason !== undefined) return reason;
    }
    this.selectors = [...this.selectors, selector];
    return undefined;
  }

  /** Whether the user may log in with this password. All passwords are compared, so that timing reveals nothing. */
  accepts(password: ByteString): boolean {
    if (!this.isEnabled) return false;
    if (this.needsNoPassword) return true;
    const given = Buffer.from(passwordHash(password), "latin1");
    let isKnown = false;
    for (const known of this.passwords) {
      if (timingSafeEqual(Buffer.from(known, "latin1"), given)) isKnown = true;
    }
    return isKnown;
  }

  /** The words of ACL GETUSER's flags. */
  get flags(): readonly string[] {
    const { isEnabled, needsNoPassword, sanitizes } = this;
    return [
      isEnabled ? "on" : "off",
      ...(needsNoPassword ? ["nopass"] : []),
      sanitizes !== false ? "sanitize-payload" : "skip-sanitize-payload",
    ];
  }

  /** Rules that make equal rules out of those of a new user. */
  describe(): ByteString {
    this.description ??= this.describeWith(this.flags, (selector) => selector.describe());
    return this.description;
  }

  describeForStorage(): ByteString {
    const flags = this.flags.filter((flag) => this.sanitizes !== undefined || flag !== "sanitize-payload");
    return this.describeWith(flags, (selector) => selector.describeForStorage());
  }

  private describeWith(flags: readonly string[], describe: (selector: Selector) => ByteString): ByteString {
    const [root, ...others] = this.selectors.map(describe);
    const passwords = this.passwords.map((hash) => `#${hash}`);
    return [...flags, ...passwords, root, ...others.map((selector) => `(${selector})`)].join(" ");
  }
}

/** The digest in hexadecimal digits. */
export function passwordHash(password: ByteString): string {
  return createHash("sha256").update(password, "latin1").digest("hex");
}

/** >password and <password hash the password; #hash and !hash give its digest. Returns undefined if that is malformed. */
function hashIn(rule: ByteString): string | undefined {
  const given = rule.slice(1);
  if (rule[0] === ">" || rule[0] === "<") return passwordHash(given);
  return /^[0-9a-f]{64}$/.test(given) ? given : undefined;
}

export function wordsOf(text: ByteString): ByteString[] {
  return text.split(/[ \t\r\n]+/).filter((word) => word !== "");
}

/**
 * Joins the words of each selector, which begins with a parenthesis and may have spaces. Returns the first word of a selector
 * that is never closed instead.
 */
export function joinSelectors(
  words: readonly ByteString[],
): ByteString[] | { readonly unclosed: ByteString } {
  const rules: ByteString[] = [];
  let open: { readonly first: ByteString; text: ByteString } | undefined;
  for (const word of words) {
    if (word.startsWith("(") && !word.endsWith(")")) open = { first: word, text: word };
    else if (open === undefined) rules.push(word);
    else {
      open.text += ` ${word}`;
      if (!word.endsWith(")")) continue;
      rules.push(open.text);
      open = undefined;
    }
  }
  return open === undefined ? rules : { unclosed: open.first };
}

export const DEFAULT_USER = "default";

/**
 * A user as connections know it. The object stays the same while the user exists, so a change of its rules applies to all its connections
 * immediately.
 */
export class User {
  /** Every command may run, with all keys and channels. Most users may do so, and then nothing else is checked. */
  allowsAll: boolean;
  private present: UserRules;

  constructor(
    readonly name: ByteString,
    rules: UserRules,
  ) {
    this.present = rules;
    this.allowsAll = rules.allowsAll;
  }

  get roles(): readonly Role[] {
    return this.name === DEFAULT_USER ? ["admin"] : this.present.roles;
  }

  get rules(): UserRules {
    return this.present;
  }

  set rules(rules: UserRules) {
    this.present = rules;
    this.allowsAll = rules.allowsAll;
  }
}
