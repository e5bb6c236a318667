// The call that gives a token. Both ports have it.
import { Type } from "@sinclair/typebox";
import { ROLES, utf8Of } from "../../../database/access/index";
import type { ApiLogin, Tokens } from "../../../database/access/index";
import { unavailable } from "./http-error";
import { errorOfLogin } from "./http-server";
import { route } from "./route";
import type { Route } from "./route";
import { exactly, oneOf } from "./schemas";

export const LOGIN = {
  method: "POST",
  name: "logIn",
  summary: "Get a token that every node accepts",
  right: "public",
  body: exactly({ username: Type.String({ minLength: 1 }), password: Type.String() }),
  reply: Type.Object({
    token: Type.String(),
    username: Type.String(),
    roles: Type.Array(oneOf(ROLES)),
    expires_in: Type.Integer({ description: "In seconds." }),
  }),
} as const;

export function loginRoute(tokens: Tokens, path: string): Route {
  return route(
    { ...LOGIN, path },
    async ({ body: { username, password }, request, response, login: given }) => {
      const login = given as ApiLogin;
      const user = login.logIn(utf8Of(username), utf8Of(password), request.headers);
      if ("failure" in user) throw errorOfLogin(user);
      const issued = await tokens.issue(user);
      if (issued === "noKeys")
        throw unavailable("Shard 1 has no leader that could store a signing key. Try again.");
      void login.audit(user, { via: "http", action: "auth.login" }, request.headers);
      response.setHeader("cache-control", "no-store");
      return { ...issued, username, roles: [...user.roles], expires_in: tokens.lifeSeconds };
    },
  );
}
