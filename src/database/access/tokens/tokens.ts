// Issues and checks the tokens of the HTTP APIs. No node remembers a token. One holds while
//
//   its key is in group 1,   its time has not passed,   and its user is enabled and has the passwords that it had at the login.
//
// A node reads the keys from its own replica, so tokens work while group 1 has no leader.
import { createHmac, randomBytes } from "node:crypto";
import type { ByteString, Clock } from "../../../base/primitives/index";
import { outcomeOf } from "../../dispatch/index";
import type { OperationRunner, Outcome } from "../../dispatch/index";
import { FIRST_GROUP } from "../../routing/index";
import type { Storage } from "../../../storage/engine/index";
import { textOfUtf8, utf8Of } from "../json-rows";
import type { User, UserRules } from "../user-rules";
import type { Users } from "../users";
import { SIGNING_KEYS_ROW, addSigningKey, decodeSigningKeys, readSigningKeys } from "./signing-keys";
import type { NewKey, SigningKey, SigningKeys } from "./signing-keys";

export interface TokensOptions {
  readonly users: Pick<Users, "get">;
  readonly storage: Pick<Storage, "get">;
  /** This node's replica of group 1. */
  readonly first: { readonly appliedIndex: number };
  readonly runner: OperationRunner;
  readonly clock: Clock;
  readonly lifeSeconds: number;
}

/** A token that was found valid. A connection keeps it, so that its next requests need no cryptography. */
export interface CheckedToken {
  readonly name: ByteString;
  readonly rules: UserRules;
  readonly passwords: readonly string[];
  readonly keyId: number;
  readonly expiresMs: number;
}

/** `ended`: by a change of its user. `noKeys`: group 1 has not answered. */
export type TokenFailure = "invalid" | "expired" | "ended" | "noKeys";

const loadJwt = () => import("./jwt.js");

const MAX_CHECKED = 4096;

export class Tokens {
  /** The connections of `basalt router` carry the tokens of many callers in turn. */
  private readonly checked = new Map<string, CheckedToken>();
  private known: SigningKeys = [];
  private isKeyStored = true;
  private row: ByteString | undefined;
  private readAtIndex = -1;
  private asking: Promise<boolean> | undefined;

  constructor(private readonly options: TokensOptions) {}

  get lifeSeconds(): number {
    return this.options.lifeSeconds;
  }

  /** Call this in the turn in which the user's password was checked. */
  async issue({ name, rules }: User): Promise<{ readonly token: string } | "noKeys"> {
    const { clock, lifeSeconds } = this.options;
    const passwords = passwordsOf(name, rules);
    if (this.keys.length === 0) await this.addKey("ensure");
    const [key] = this.keys;
    if (key === undefined) return "noKeys";
    const iat = Math.ceil(clock.wallMs() / 1000);
    const claims = { sub: textOfUtf8(name), iat, exp: iat + lifeSeconds, pwd: digestOf(passwords, key) };
    return { token: await (await loadJwt()).sign(claims, key) };
  }

  async check(token: string): Promise<CheckedToken | TokenFailure> {
    const known = this.checked.get(token);
    if (known !== undefined && this.userOf(known) !== undefined) return known;
    const result = await this.verify(token);
    if (this.checked.size >= MAX_CHECKED) this.checked.clear();
    if (typeof result !== "string") this.checked.set(token, result);
    return result;
  }

  private async verify(token: string): Promise<CheckedToken | TokenFailure> {
    const { users, clock } = this.options;
    const jwt = await loadJwt();
    const keyId = jwt.keyIdOf(token);
    if (keyId === undefined) return "invalid";
    // This node may not have applied the newest key yet.
    const mayLag = keyId > (this.keys[0]?.id ?? 0);
    if (mayLag && !(await this.askLeader())) return "noKeys";
    const key = this.keys.find(({ id }) => id === keyId);
    const claims = key === undefined ? "invalid" : await jwt.verify(token, key, clock.wallMs());
    if (typeof claims === "string") return claims;
    const name = utf8Of(claims.sub);
    const rules = users.get(name)?.rules;
    if (rules?.isEnabled !== true || digestOf(passwordsOf(name, rules), key!) !== claims.pwd) return "ended";
    return { name, rules, passwords: rules.passwords, keyId, expiresMs: claims.exp * 1000 };
  }

  /** The token's user, if nothing has changed since the check. Otherwise check it again. */
  userOf({ name, rules, passwords, keyId, expiresMs }: CheckedToken): User | undefined {
    const user = this.options.users.get(name);
    if (user?.rules !== rules || rules.passwords !== passwords) return undefined;
    const { keys } = this;
    return this.options.clock.wallMs() < expiresMs && keyId >= keys[keys.length - 1]!.id ? user : undefined;
  }

  async addKey(mode: NewKey["mode"]): Promise<Outcome<SigningKeys>> {
    const secret = randomBytes(32).toString("base64");
    const outcome = await outcomeOf(this.options, addSigningKey, { secret, mode });
    if (outcome.kind === "done") this.take(outcome.value);
    // A standby cannot store a key, and its primary has none yet. People must be able to log in all the same.
    if (outcome.kind === "notRun" && outcome.reason === "readOnly" && this.keys.length === 0) {
      this.known = [{ id: 1, secret, createdMs: this.options.clock.wallMs() }];
      this.isKeyStored = false;
    }
    return outcome;
  }

  private get keys(): SigningKeys {
    const { first, storage } = this.options;
    if (first.appliedIndex !== this.readAtIndex) {
      this.readAtIndex = first.appliedIndex;
      const row = storage.get(FIRST_GROUP, SIGNING_KEYS_ROW, "anywhere");
      if (typeof row === "string" && row !== this.row) {
        this.row = row;
        this.take(decodeSigningKeys(this.row));
      }
    }
    return this.known;
  }

  private take(keys: SigningKeys): void {
    if ((keys[0]?.id ?? 0) <= (this.isKeyStored ? (this.known[0]?.id ?? 0) : 0)) return;
    this.known = keys;
    this.isKeyStored = true;
  }

  /** Strangers can cause this, so only one question is under way. Whoever finds one under way needs the next: that one may be too old. */
  private async askLeader(): Promise<boolean> {
    if ((await this.asking) === false) return false;
    this.asking ??= outcomeOf(this.options, readSigningKeys, null).then((outcome) => {
      this.asking = undefined;
      if (outcome.kind === "done") this.take(outcome.value);
      return outcome.kind === "done";
    });
    return this.asking;
  }
}

function passwordsOf(name: ByteString, { passwords, needsNoPassword, passwordVersion }: UserRules): string {
  return JSON.stringify([name, passwords, needsNoPassword, passwordVersion]);
}

/** Anybody can read a token. The key keeps its holder from trying passwords against it. */
function digestOf(passwords: string, { secret }: SigningKey): string {
  return createHmac("sha256", secret).update(passwords).digest("base64url").slice(0, 22);
}
