// The button of a change. A click shows its question.
import type { JSX } from "preact";
import type { Manager } from "../../client/index";
import { useSession } from "../app/session";
import type { Question } from "../app/session";

interface AskButtonProps {
  readonly verb: string;
  /** Screen readers say it after the verb. */
  readonly of: string;
  readonly ask: (manager: Manager) => Question;
}

export function AskButton({ verb, of, ask }: AskButtonProps): JSX.Element {
  const session = useSession();
  return (
    <button
      class="button small"
      aria-label={`${verb} ${of}`}
      onClick={() => session.ask(ask(session.manager))}
    >
      {verb}
    </button>
  );
}
