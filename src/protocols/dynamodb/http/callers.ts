// Finds out who makes a request, and what that caller may do. There are three ways in:
//
//   the user `default` needs no password   any signature counts as that user, from this machine
//   Signature Version 4                    the user of the access key
//   `authorization: Basic`                 a user with its password, as on the other ports. That is how the first key is made
import type { IncomingMessage } from "node:http";
import { denialOfKey } from "../../../database/access/index";
import type { ApiLogin, LoginHeaders, User } from "../../../database/access/index";
import type { Caller } from "../actions/call";
import { DynamoError, utf8Bytes } from "../store/index";
import type { Flow, Task } from "../store/index";
import type { KnownKeys } from "./known-keys";
import { invalidSignature, regionOf, signatureOf } from "./signatures";
import type { Signature } from "./signatures";

/** A signature covers the body, so its caller is known only when that has arrived. The flow throws a DynamoError to refuse it. */
export type SignedCaller = (task: Task, body: Buffer) => Flow<Caller>;

function accessDenied(message: string): DynamoError {
  return new DynamoError("AccessDeniedException", message);
}

/** Judges the headers, before the body is read. `isNamedOrigin`: the operator trusts the web page that calls. */
export function callerOf(
  request: IncomingMessage,
  login: ApiLogin,
  keys: KnownKeys,
  nowMs: number,
  isNamedOrigin: boolean,
): Caller | SignedCaller | DynamoError {
  const { headers } = request;
  const hasPassword = /^basic /i.test(headers.authorization ?? "");
  if (hasPassword || !login.needsCredentials) {
    const user = login.identify({
      ...headers,
      origin: isNamedOrigin ? undefined : headers.origin,
      authorization: hasPassword ? headers.authorization : undefined,
    });
    return "failure" in user ? accessDenied(user.message) : callerFor(user, login, headers);
  }
  const signature = signatureOf(request, nowMs);
  if (signature instanceof DynamoError) return signature;
  return function* (task, body) {
    return callerFor(yield* signerOf(task, signature, body, keys, login), login, headers);
  };
}

function* signerOf(
  task: Task,
  signature: Signature,
  body: Buffer,
  keys: KnownKeys,
  login: ApiLogin,
): Flow<User> {
  const signer = yield* keys.verify(task, signature, body, login.usersVersion);
  const user = signer?.isAuthentic === true ? login.admit(signer.user) : undefined;
  if (user !== undefined) return user;
  login.denied({ reason: "auth", object: "AUTH", user: signer?.user ?? signature.keyId });
  if (signer?.isAuthentic === false)
    throw invalidSignature(
      "The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and signing method.",
    );
  throw new DynamoError(
    "UnrecognizedClientException",
    "The security token included in the request is invalid.",
  );
}

/**
 * A table counts as the key `dynamodb:NAME`. Reading needs the right to GET it, and all else the right to SET it. A key gives all rights
 * of its user, so administering keys needs the right to `ACL SETUSER`.
 */
export function callerFor(
  user: User,
  login: Pick<ApiLogin, "denied"> & Partial<Pick<ApiLogin, "audit" | "hasUser">>,
  headers: LoginHeaders,
): Caller {
  return {
    endpoint: headers.host ?? "",
    region: regionOf(headers.authorization),
    hasUser: (name) => login.hasUser?.(utf8Bytes(name)) === true,
    audit: (event) => login.audit?.(user, { ...event, via: "dynamodb" }, headers),
    authorize(action, access, table) {
      if (user.allowsAll) return;
      const command = access === "administer" ? "acl|setuser" : access === "read" ? "get" : "set";
      const denial = denialOfKey(user, command, table && `dynamodb:${table}`);
      if (denial === undefined) return;
      login.denied(denial);
      const resource = table === undefined ? "" : ` on table: ${table}`;
      throw accessDenied(`User: ${user.name} is not authorized to perform: dynamodb:${action}${resource}`);
    },
  };
}
