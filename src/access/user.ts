// A user as connections know it. The object stays the same while the user exists, so a change of its rules applies to all
// its connections immediately.
import type { ByteString } from "../base/index";
import type { Role } from "./roles";
import type { UserRules } from "./user-rules";

export const DEFAULT_USER = "default";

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
