// Finds out who makes a request, and what that caller may do.
import type { IncomingMessage } from "node:http";
import { denialOfKey } from "../../../access/index";
import type { ApiLogin, User } from "../../../access/index";
import type { Caller } from "../actions/call";
import { DynamoError } from "../store/index";

function accessDenied(message: string): DynamoError {
  return new DynamoError("AccessDeniedException", message);
}

/** Judges the headers, before the body is read. Any signature counts as the user `default`, if that user needs no password. */
export function callerOf(
  { headers: { host, origin } }: IncomingMessage,
  login: ApiLogin,
): Caller | DynamoError {
  const user = login.identify({ host, origin, authorization: undefined });
  if (!("failure" in user)) return callerFor(user, login, host ?? "");
  return accessDenied(
    user.failure === "forbidden"
      ? user.message
      : "This server has a password, so its DynamoDB port serves nobody.",
  );
}

/** A table counts as the key `dynamodb:NAME`. Reading needs the right to GET it, and all else the right to SET it. */
function callerFor(user: User, login: ApiLogin, endpoint: string): Caller {
  return {
    endpoint,
    authorize(action, access, table) {
      if (user.allowsAll) return;
      const denial = denialOfKey(user, access === "read" ? "get" : "set", table && `dynamodb:${table}`);
      if (denial === undefined) return;
      login.denied(denial);
      const resource = table === undefined ? "" : ` on table: ${table}`;
      throw accessDenied(`User: ${user.name} is not authorized to perform: dynamodb:${action}${resource}`);
    },
  };
}
