// Modal dialogs. The browser keeps the focus inside, closes them on Escape, and gives the focus back. Every change is confirmed in one.
import type { JSX } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { useSession } from "../app/session";
import type { Question } from "../app/session";
import { useSubmission } from "./forms";
import { Icon } from "./icon";
import { Problem } from "./marks";
import type { Parent } from "./marks";

interface DialogProps extends Parent {
  readonly title: string;
  readonly isWide?: boolean;
  readonly close: () => void;
}

export function Dialog({ title, isWide, close, children }: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    return () => dialog.close();
  }, []);
  // A second Escape closes a dialog in any case. If its owner still shows it, it must come back.
  const reopen = (): void => void (element.current?.isConnected && element.current.showModal());
  const cancel = (event: Event): void => {
    event.preventDefault();
    close();
  };
  return (
    <dialog
      ref={element}
      class={isWide ? "wide" : undefined}
      aria-labelledby={id}
      onCancel={cancel}
      onClose={reopen}
    >
      <div>
        <h2 id={id}>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}

interface AskButtonProps {
  readonly verb: string;
  /** Screen readers say it after the verb. */
  readonly of?: string;
  /** `primary` adds something. */
  readonly size?: "small" | "large" | "primary";
  readonly ask: () => Question;
}

export function AskButton({ verb, of, size = "small", ask }: AskButtonProps): JSX.Element {
  const session = useSession();
  return (
    <button class={`button ${size}`} aria-label={of && `${verb} ${of}`} onClick={() => session.ask(ask())}>
      {size === "primary" && <Icon name="plus" />}
      {verb}
    </button>
  );
}

interface ConfirmationProps {
  readonly question: Question;
  readonly done: (report: string) => void;
  readonly close: () => void;
}

/** Asks before a change, makes it, and keeps its error beside the user's input. */
export function Confirmation({ question, done, close }: ConfirmationProps): JSX.Element {
  const { title, text, fields, verb, isDangerous, isWide = false, act } = question;
  const { manager } = useSession();
  const { isBusy, error, submit } = useSubmission(async (answers) => done(await act(manager, answers)));
  // Closing could not stop the change, and would hide how it has ended.
  const cancel = (): void => void (isBusy || close());
  return (
    <Dialog title={title} isWide={isWide} close={cancel}>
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
