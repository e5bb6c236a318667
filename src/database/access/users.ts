// The users that this node knows, by name. A node has a copy of the stored ones in memory, because every command of a
// restricted user looks at it.
import type { ByteString } from "../../base/primitives/index";
import { CommandCatalog } from "./command-catalog";
import type { TableCommand } from "./command-catalog";
import { decodeUser, encodeUser } from "./user-rows";
import type { UserChanges } from "./user-rows";
import { DEFAULT_USER, User, UserRules } from "./user-rules";
import type { RuleDefaults } from "./user-rules";

/** The settings that users depend on. They can change at any time. */
export interface UserSettings {
  readonly password: ByteString;
  readonly newUsersHaveChannels: boolean;
}

export interface UsersListener {
  deleted(user: User): void;
  /** The user has its new rules already. */
  changed(user: User, before: UserRules): void;
}

export class Users {
  /** The version of the users in memory. Empty if none was ever stored. */
  version: ByteString = "";
  private readonly catalog: CommandCatalog;
  private readonly byName = new Map<ByteString, User>();
  private readonly ofDefault: User;
  /** The value of `requirepass` that the default user has. */
  private password: ByteString;
  private beforeFirstChange: ReadonlyMap<ByteString, ByteString> | undefined;

  constructor(
    commands: readonly TableCommand[],
    private readonly settings: UserSettings,
    private readonly listener: UsersListener,
  ) {
    this.catalog = new CommandCatalog(commands);
    this.password = settings.password;
    this.ofDefault = new User(DEFAULT_USER, this.rulesOfDefaultUser());
    this.byName.set(DEFAULT_USER, this.ofDefault);
  }

  private rulesOfDefaultUser(): UserRules {
    return UserRules.ofDefaultUser(this.catalog, this.settings.password);
  }

  /** The rules of a new user. */
  get defaults(): RuleDefaults {
    return { catalog: this.catalog, allowsAllChannels: this.settings.newUsersHaveChannels };
  }

  /** The user of clients that have not logged in. */
  get defaultUser(): User {
    const { password } = this.settings;
    if (password !== this.password) {
      this.password = password;
      const { rules } = this.ofDefault;
      if (rules.usesServerPassword) rules.useServerPassword(password);
    }
    return this.ofDefault;
  }

  get(name: ByteString): User | undefined {
    return name === DEFAULT_USER ? this.defaultUser : this.byName.get(name);
  }

  /** In the order of their names. */
  get all(): readonly User[] {
    const names = [...this.byName.keys()].sort();
    return names.map((name) => this.get(name)!);
  }

  /** Whether clients can work without logging in. */
  get areOptional(): boolean {
    const { isEnabled, needsNoPassword } = this.defaultUser.rules;
    return isEnabled && needsNoPassword;
  }

  /** The rules of a stored user, or those of a new one. */
  rulesOf(name: ByteString, row: ByteString | undefined): UserRules {
    const { catalog, defaults, settings } = this;
    if (row !== undefined) return decodeUser(row, catalog, settings.password);
    return name === DEFAULT_USER ? this.rulesOfDefaultUser() : new UserRules(defaults);
  }

  /** The row of a user from a file. `nopass` for the default user gives way to `requirepass`, so a file never opens a server. */
  rowOfConfigured(name: ByteString, rules: UserRules): ByteString {
    if (name !== DEFAULT_USER || !rules.needsNoPassword) return encodeUser(rules);
    const guarded = rules.copy();
    guarded.useServerPassword(this.settings.password);
    return encodeUser(guarded);
  }

  /** The rows that these users would have. They leave out the first change, which may still be lost while no user is stored. */
  readonly unstored = (): ReadonlyMap<ByteString, ByteString> =>
    (this.version === "" ? undefined : this.beforeFirstChange) ??
    new Map(this.all.map(({ name, rules }) => [name, encodeUser(rules)]));

  /** Returns false if an earlier change is missing here. Then nothing has changed. */
  take({ previous, version, rows }: UserChanges): boolean {
    if (previous !== this.version) return false;
    if (previous === "") {
      this.beforeFirstChange = this.unstored();
      this.takeAll(version, rows);
      return true;
    }
    this.version = version;
    for (const [name, row] of rows) this.put(name, row);
    return true;
  }

  /** Takes all stored users. Others are deleted. */
  takeAll(version: ByteString, rows: UserChanges["rows"]): void {
    this.version = version;
    for (const name of [...this.byName.keys()]) if (!rows.has(name)) this.put(name, undefined);
    for (const [name, row] of rows) this.put(name, row);
  }

  private put(name: ByteString, row: ByteString | undefined): void {
    const user = this.byName.get(name);
    if (row === undefined && name !== DEFAULT_USER) {
      this.byName.delete(name);
      if (user !== undefined) this.listener.deleted(user);
      return;
    }
    const rules = this.rulesOf(name, row);
    if (user === undefined) this.byName.set(name, new User(name, rules));
    else {
      const before = user.rules;
      user.rules = rules;
      this.listener.changed(user, before);
    }
  }
}
