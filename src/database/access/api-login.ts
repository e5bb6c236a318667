// Finds out who makes a request on a port that speaks HTTP or gRPC. Each connection has one `ApiLogin`, and each request is checked,
// so a changed password counts at once.
//
// A request names its user in the header `authorization: Basic base64(user:password)`. Without it, the user is `default`.
// The router and the manager also take `authorization: Bearer TOKEN`.
//
// A request that needs no password must come from this machine. A web page in the operator's browser does, too. So its `Host` must
// name this machine, which defeats DNS rebinding, and its `Origin` must be absent or the port itself.
import type { ByteString } from "../../base/primitives/index";
import { callerAddress, isLoopbackAddress } from "./forwarded";
import type { ForwardedHeaders } from "./forwarded";
import type { Audit, AuditEvent } from "./audit/audit-log";
import { textOfUtf8 } from "./json-rows";
import type { LoginThrottle } from "./login-throttle";
import type { CheckedToken, TokenFailure, Tokens } from "./tokens/tokens";
import { grants, rolesWith } from "./roles";
import type { Right } from "./roles";
import { DEFAULT_USER } from "./user-rules";
import type { User } from "./user-rules";
import type { Users } from "./users";

/** An entry for `ACL LOG`. */
export interface DeniedCall {
  readonly reason: "auth" | "command" | "key";
  /** The command or key. For a failed login, "AUTH". */
  readonly object: ByteString;
  readonly user: ByteString;
}

export interface ApiAccess {
  readonly users: Pick<Users, "get" | "areOptional" | "version">;
  readonly audit?: Audit;
  readonly throttle?: LoginThrottle;
  readonly tokens?: Pick<Tokens, "check" | "userOf">;
  /** Set while the node may not know the current users. `isForData`: without them, this port serves nothing. */
  readonly userFetch?:
    | {
        readonly isForData: boolean;
        waitFor(needsLeader: boolean): ((resume: () => void) => void) | undefined;
      }
    | undefined;
  denied(call: DeniedCall, remoteAddress: string): void;
}

export interface LoginHeaders extends ForwardedHeaders {
  readonly origin?: string | undefined;
  readonly authorization?: string | undefined;
}

export interface LoginFailure {
  /** `unauthenticated`: a right password would help. */
  readonly failure: "unauthenticated" | "forbidden" | "unavailable";
  readonly message: string;
  /** The password was not checked, because too many wrong ones came before it. */
  readonly retryAfterMs?: number;
  /** The user who has logged in, but lacks the right. */
  readonly user?: User;
}

const NO_PASSWORD: LoginFailure = {
  failure: "unauthenticated",
  message: "A password is needed. Send the header `authorization: Basic` with the base64 of `user:password`.",
};
const WRONG_PASSWORD: LoginFailure = {
  failure: "unauthenticated",
  message: "The user or the password is wrong, or the user is disabled.",
};
const OTHER_MACHINE: LoginFailure = {
  failure: "forbidden",
  message: "Without a password, this port serves only its own machine. Set one with --requirepass.",
};
const FOREIGN_NAME: LoginFailure = {
  failure: "forbidden",
  message:
    "Without a password, this port must be called as localhost or by a loopback address, and not by a web page.",
};

const USERS_UNKNOWN: LoginFailure = {
  failure: "unavailable",
  message: "This node has found no leader since it started.",
};

const TOKEN_FAILURES: Readonly<Record<TokenFailure, LoginFailure>> = {
  invalid: { failure: "unauthenticated", message: "The token is not valid. Log in again." },
  expired: { failure: "unauthenticated", message: "The token has expired. Log in again." },
  ended: {
    failure: "unauthenticated",
    message: "The token's user was deleted or disabled, or its password has changed. Log in again.",
  },
  noKeys: {
    failure: "unavailable",
    message: "This node does not know the token's key, and cannot ask the leader of shard 1. Try again.",
  },
};

const BEARER = /^bearer +/i;
/** Go's gRPC leaves out the name for a target such as ":50051". */
const LOCAL_HOST =
  /^(?:localhost\.?|127(?:\.\d{1,3}){3}|0\.0\.0\.0|\[::1?\]|\[::ffff:127(?:\.\d{1,3}){3}\]|)(?::\d{1,5})?$/i;

/** A login that has succeeded. Rules replace their list of passwords whenever it changes. */
interface Accepted {
  readonly authorization: string;
  readonly name: ByteString;
  readonly passwords: readonly string[];
}

export class ApiLogin {
  private readonly isLocal: boolean;
  private accepted: Accepted | undefined;
  private bearer: { readonly authorization: string; readonly token: CheckedToken } | undefined;
  /** Some request on this connection has succeeded in logging in. */
  isKnown = false;

  constructor(
    private readonly access: ApiAccess,
    /** Without a port. */
    readonly remoteAddress: string,
    private readonly becameKnown: () => void,
  ) {
    this.isLocal = isLoopbackAddress(remoteAddress);
    if (this.isLocal && access.users.areOptional) this.isKnown = true;
  }

  /**
   * Call this before a request is judged. `held`: the node is about to learn the current users, and calls `again` then. A request of the manager
   * that changes nothing is served without a leader.
   */
  awaitUsers(again: () => void, right?: Right): "held" | LoginFailure | undefined {
    const { userFetch } = this.access;
    if (userFetch === undefined) return undefined;
    const wait = userFetch.waitFor(userFetch.isForData || (right !== "view" && right !== "login"));
    wait?.(again);
    if (wait !== undefined) return "held";
    return userFetch.isForData ? USERS_UNKNOWN : undefined;
  }

  identify(headers: LoginHeaders): User | LoginFailure {
    const { users } = this.access;
    // As on the Redis port, no other user's password opens a server whose default user has none.
    if (users.areOptional && !this.comesFromHere(headers)) return OTHER_MACHINE;
    const { authorization } = headers;
    if (authorization === undefined && !users.areOptional) return NO_PASSWORD;
    const user = authorization === undefined ? users.get(DEFAULT_USER)! : this.userOf(authorization, headers);
    return "failure" in user ? user : this.guarded(user, headers);
  }

  /** The same for a name and a password from a request's body. */
  logIn(name: ByteString, password: ByteString, headers: LoginHeaders): User | LoginFailure {
    if (this.access.users.areOptional && !this.comesFromHere(headers)) return OTHER_MACHINE;
    const user = this.userWith(name, password, headers);
    return "failure" in user ? user : this.guarded(user, headers);
  }

  private comesFromHere(headers: LoginHeaders): boolean {
    return this.isLocal && callerAddress(this.remoteAddress, headers) === this.remoteAddress;
  }

  private guarded(user: User, headers: LoginHeaders): User | LoginFailure {
    if (this.access.users.areOptional && !this.comesFromHere(headers)) return OTHER_MACHINE;
    if (user.rules.needsNoPassword) {
      if (!this.comesFromHere(headers)) return OTHER_MACHINE;
      if (!namesThisMachine(headers)) return FOREIGN_NAME;
    }
    return this.welcome(user);
  }

  /** The caller of an HTTP API, if it has this right. */
  authorize(headers: LoginHeaders, right: Right): User | LoginFailure | Promise<User | LoginFailure> {
    const { authorization = "" } = headers;
    const { bearer } = this;
    const { tokens } = this.access;
    const known = bearer?.authorization === authorization ? tokens?.userOf(bearer.token) : undefined;
    if (known !== undefined) return withRight(this.guarded(known, headers), right);
    if (tokens === undefined || !BEARER.test(authorization)) return withRight(this.identify(headers), right);
    return tokens.check(authorization.replace(BEARER, "")).then((token) => {
      if (typeof token === "string") return TOKEN_FAILURES[token];
      this.bearer = { authorization, token };
      // If the user has changed during the check, this checks again.
      return this.authorize(headers, right);
    });
  }

  /** If not, `identify` takes a request without credentials for one of the user `default`. */
  get needsCredentials(): boolean {
    return !this.access.users.areOptional;
  }

  /** Logs in a user for whom the protocol has checked another proof, such as a signature. undefined if it is deleted or disabled. */
  admit(name: ByteString): User | undefined {
    const user = this.access.users.get(name);
    return user?.rules.isEnabled === true ? this.welcome(user) : undefined;
  }

  /** Changes with every change of a user. */
  get usersVersion(): ByteString {
    return this.access.users.version;
  }

  hasUser(name: ByteString): boolean {
    return this.access.users.get(name) !== undefined;
  }

  async audit(user: User, event: Omit<AuditEvent, "user" | "ip">, headers: LoginHeaders = {}): Promise<void> {
    await this.access.audit?.({
      ...event,
      user: textOfUtf8(user.name),
      ip: callerAddress(this.remoteAddress, headers),
    });
  }

  /** Notes a denial in the log. */
  denied(call: DeniedCall): void {
    this.access.denied(call, this.remoteAddress);
  }

  private welcome(user: User): User {
    if (!this.isKnown) {
      this.isKnown = true;
      this.becameKnown();
    }
    return user;
  }

  private userOf(authorization: string, headers: LoginHeaders): User | LoginFailure {
    const { accepted, access } = this;
    if (accepted?.authorization === authorization) {
      const user = access.users.get(accepted.name);
      if (user?.rules.isEnabled === true && user.rules.passwords === accepted.passwords) return user;
    }
    const [, encoded] = /^basic +([a-z0-9+/]+=*)$/i.exec(authorization) ?? [];
    const credentials = Buffer.from(encoded ?? "", "base64").toString("latin1");
    const colon = credentials.indexOf(":");
    if (colon < 0) return NO_PASSWORD;
    const name = credentials.slice(0, colon) || DEFAULT_USER;
    const user = this.userWith(name, credentials.slice(colon + 1), headers);
    if (!("failure" in user)) this.accepted = { authorization, name, passwords: user.rules.passwords };
    return user;
  }

  private userWith(name: ByteString, password: ByteString, headers: LoginHeaders): User | LoginFailure {
    const { users, throttle } = this.access;
    const address = callerAddress(this.remoteAddress, headers);
    const retryAfterMs = throttle?.waitMs(name, address) ?? 0;
    if (retryAfterMs > 0) {
      const message = `Too many wrong passwords. Try again in ${Math.ceil(retryAfterMs / 1000)} s.`;
      return { failure: "unauthenticated", message, retryAfterMs };
    }
    const user = users.get(name);
    if (user?.rules.accepts(password) !== true) {
      throttle?.failed(name, address, password);
      this.access.denied({ reason: "auth", object: "AUTH", user: name }, address);
      return WRONG_PASSWORD;
    }
    throttle?.succeeded(name, address);
    return user;
  }
}

/** Whether a request calls this machine by a local name, and comes from no foreign web page. */
export function namesThisMachine({ host = "", origin }: LoginHeaders): boolean {
  return (
    LOCAL_HOST.test(host) &&
    (origin === undefined || origin === `http://${host}` || origin === `https://${host}`)
  );
}

function withRight(user: User | LoginFailure, right: Right): User | LoginFailure {
  if (right === "login" || "failure" in user || grants(user.roles, right)) return user;
  return {
    failure: "forbidden",
    message: `This call needs the role ${rolesWith(right).join(" or ")}.`,
    user,
  };
}
