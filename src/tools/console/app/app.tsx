// Knows who the user is. Asking that every two seconds also shows whether the node still answers, and whether the token still holds.
import type { JSX } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import { BasaltError, Client } from "../../../client/index";
import { Pending } from "../parts/index";
import { POLL_MS } from "./cluster";
import { Frame } from "./frame";
import { useLoaded } from "./loading";
import { Entrance, LoginForm } from "./login";

/** In sessionStorage: a reload keeps the token, and closing the tab drops it. The password is never stored. */
const TOKEN_KEY = "basalt-token";
const SILENCE_MS = 4000;

export function App(): JSX.Element {
  const [token, setToken] = useState(() => sessionStorage.getItem(TOKEN_KEY) ?? undefined);
  const [hasExpired, setExpired] = useState(false);
  const client = useMemo(() => {
    // The page's own folder, so that a proxy may serve it below a path.
    const address = new URL(".", location.href).href;
    return new Client({ routers: address, managers: address, token, retryMs: 0 });
  }, [token]);
  const { value: contact, error } = useLoaded(
    async ({ signal }) => {
      try {
        return { me: await client.manager.whoAmI({ signal, timeoutMs: SILENCE_MS }), atMs: Date.now() };
      } catch (error) {
        if (error instanceof BasaltError && error.status === 401) return "stranger" as const;
        throw error;
      }
    },
    { subject: token, everyMs: (last) => (last === "stranger" ? 30 * POLL_MS : POLL_MS) },
  );
  const keep = (token: string | undefined, expired = false): void => {
    if (token === undefined) sessionStorage.removeItem(TOKEN_KEY);
    else sessionStorage.setItem(TOKEN_KEY, token);
    setToken(token);
    setExpired(expired);
  };
  const isRefused = contact === "stranger" && token !== undefined;
  useEffect(() => void (isRefused && keep(undefined, true)), [isRefused]);

  if (isRefused || (contact === undefined && error === undefined)) return <Pending error={undefined} />;
  const login = <LoginForm client={client} hasExpired={hasExpired} loggedIn={keep} />;
  if (typeof contact !== "object") return <Entrance>{contact ? login : <Pending error={error} />}</Entrance>;
  return (
    <Frame
      client={client}
      me={contact.me}
      trouble={error === undefined ? undefined : { error, sinceMs: contact.atMs }}
      logOut={token === undefined ? undefined : () => keep(undefined)}
    />
  );
}
