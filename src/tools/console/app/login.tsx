// What a visitor sees before the cluster knows them.
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { Client } from "../../../client/index";
import { Brand, Causeway, Field, Problem, useSubmission } from "../parts/index";
import type { Column, Parent } from "../parts/index";

const SCENERY = Array.from({ length: 26 }, (_, at): Column => ({
  height: (at / 25) ** 1.4,
  tone: at % 7 === 3 ? "good" : "quiet",
}));

export function Entrance({ children }: Parent): JSX.Element {
  return (
    <div class="login">
      <main>
        <Brand />
        {children}
      </main>
      <aside>
        <Causeway columns={SCENERY} stones={90} tallest={130} />
      </aside>
    </div>
  );
}

interface LoginProps {
  readonly client: Client;
  readonly hasExpired: boolean;
  readonly loggedIn: (token: string) => void;
}

export function LoginForm({ client, hasExpired, loggedIn }: LoginProps): JSX.Element {
  const form = useRef<HTMLFormElement>(null);
  const { isBusy, error, submit } = useSubmission(async (answers) => {
    const { token } = await client.manager.login(
      answers.text("username") || "default",
      answers.text("password"),
    );
    loggedIn(token);
  });
  useEffect(() => {
    document.title = "Log in · Basalt";
    form.current!.querySelector("input")!.focus();
  }, []);
  return (
    <form ref={form} onSubmit={submit}>
      <div>
        <h1>Log in</h1>
        <p class="soft">
          {hasExpired
            ? "Your login has ended. Please log in again."
            : "Use the same user as on the Redis port."}
        </p>
      </div>
      <Field label="User" name="username" placeholder="default" autocomplete="username" />
      <Field label="Password" name="password" type="password" autocomplete="current-password" />
      <Problem error={error} />
      <button class="button primary" aria-disabled={isBusy}>
        Log in
      </button>
    </form>
  );
}
