// Asks before a change, makes it, and keeps its error beside the user's input.
import type { JSX } from "preact";
import { Dialog, useSubmission } from "../parts/dialog";
import { Problem } from "../parts/marks";
import type { Question } from "./session";

interface ConfirmationProps {
  readonly question: Question;
  readonly done: (report: string) => void;
  readonly close: () => void;
}

export function Confirmation({ question, done, close }: ConfirmationProps): JSX.Element {
  const { title, text, fields, verb, isDangerous, act } = question;
  const { isBusy, error, submit } = useSubmission(async (answers) => done(await act(answers)));
  // Closing could not stop the change, and would hide how it has ended.
  const cancel = (): void => void (isBusy || close());
  return (
    <Dialog title={title} close={cancel}>
      <form onSubmit={submit}>
        <p>{text}</p>
        {fields}
        <Problem error={error} />
        <footer>
          <button type="button" class="button" aria-disabled={isBusy} onClick={cancel}>
            Go back
          </button>
          <button class={`button ${isDangerous ? "danger" : "primary"}`} aria-disabled={isBusy}>
            {isBusy ? "Working…" : verb}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
