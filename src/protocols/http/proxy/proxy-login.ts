// The callers of one connection to `basalt router`. This process knows no users: the nodes check every request themselves.
//
// A node on this machine would take every caller of the router for a local one. So each request carries what the node needs for its own
// rules: the caller's address, and the opaque origin `null` if a web page or a foreign name is involved.
//
// No body is read for a stranger. So the first request with new credentials waits until a node has accepted them.
import type { IncomingHttpHeaders } from "node:http";
import { forwardedFor, namesThisMachine } from "../../../database/access/index";
import type { LoginFailure, LoginHeaders } from "../../../database/access/index";
import { HttpError } from "../server/index";
import type { HttpLogin } from "../server/index";
import type { Headers } from "./node-pools";
import { Relay } from "./relay";
import type { NodeAnswer, RelayScope } from "./relay";

export interface ProxiedUser {
  /** For the node. */
  readonly headers: Headers;
}

const CHECK = {
  method: "GET",
  path: "/v1/shard-for-key?key=",
  body: null,
  shard: "",
  timeoutMs: 3000,
} as const;
/** A router whose routes lead back to itself must not call itself for ever. */
const MAX_HOPS = 16;
const LOOP: LoginFailure = { failure: "unavailable", message: "The request has passed too many proxies." };
const MAX_REMEMBERED = 4096;
const REMEMBERED_MS = 60_000;

/** Remembers callers that a node has accepted lately, so that a new connection need not wait. */
export class CallerChecks {
  private readonly acceptedMs = new Map<string, number>();

  constructor(private readonly scope: RelayScope) {}

  /** undefined if the caller is accepted. */
  async failureOf(headers: Headers): Promise<LoginFailure | undefined> {
    const name = JSON.stringify(headers);
    if (performance.now() - (this.acceptedMs.get(name) ?? -Infinity) < REMEMBERED_MS) return undefined;
    const request = { ...CHECK, headers, isRead: true, isEventual: false, mayBlock: false };
    const answer = await new Promise<NodeAnswer | HttpError>((done) =>
      new Relay(this.scope, request, done).start(),
    );
    if (answer instanceof HttpError) return { failure: "unavailable", message: answer.message };
    if (answer.status !== 200) return failureOf(answer);
    if (this.acceptedMs.size >= MAX_REMEMBERED) this.acceptedMs.clear();
    this.acceptedMs.set(name, performance.now());
    return undefined;
  }
}

function failureOf({ status, headers, body }: NodeAnswer): LoginFailure {
  const [, quoted] = /"message":("(?:[^"\\]|\\["\\/bfnrt])*")/.exec(body.toString()) ?? [];
  const message =
    quoted === undefined ? `A node has answered with status ${status}.` : (JSON.parse(quoted) as string);
  if (status === 429)
    return {
      failure: "unauthenticated",
      message,
      retryAfterMs: 1000 * Number(headers["retry-after"] ?? 1),
    };
  return {
    failure: status === 401 ? "unauthenticated" : status === 403 ? "forbidden" : "unavailable",
    message,
  };
}

export function proxiedUserOf(given: IncomingHttpHeaders, remoteAddress: string): ProxiedUser | LoginFailure {
  const forwarded = forwardedFor(given);
  if (String(forwarded).split(",").length >= MAX_HOPS) return LOOP;
  const headers = {
    authorization: given.authorization,
    origin: namesThisMachine(given) ? undefined : "null",
    "x-forwarded-for": forwarded === undefined ? remoteAddress : `${forwarded}, ${remoteAddress}`,
  };
  return { headers };
}

export class ProxyLogin implements HttpLogin<ProxiedUser> {
  isKnown = false;
  private last: { readonly given: LoginHeaders; readonly user: ProxiedUser } | undefined;

  constructor(
    private readonly checks: CallerChecks,
    readonly remoteAddress: string,
    private readonly becameKnown: () => void,
  ) {}

  authorize(given: IncomingHttpHeaders): ProxiedUser | LoginFailure | Promise<ProxiedUser | LoginFailure> {
    const { last, remoteAddress } = this;
    if (last !== undefined && isSameCaller(last.given, given)) return last.user;
    const user = proxiedUserOf(given, remoteAddress);
    if ("failure" in user) return user;
    return this.checks.failureOf(user.headers).then((failure) => failure ?? this.welcome(given, user));
  }

  private welcome(given: LoginHeaders, user: ProxiedUser): ProxiedUser {
    this.last = { given, user };
    if (!this.isKnown) this.becameKnown();
    this.isKnown = true;
    return user;
  }
}

function isSameCaller(one: LoginHeaders, other: LoginHeaders): boolean {
  return (
    one.authorization === other.authorization &&
    one.host === other.host &&
    one.origin === other.origin &&
    forwardedFor(one) === forwardedFor(other)
  );
}
