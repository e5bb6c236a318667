// Modal dialogs. The browser keeps the focus inside, closes them on Escape, and gives the focus back.
import type { InputHTMLAttributes, JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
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

/** The values of a form's fields, by their names. */
export interface Answers {
  text(name: string): string;
  all(name: string): string[];
}

interface Submission {
  readonly isBusy: boolean;
  readonly error: unknown;
  readonly submit: (event: Event) => void;
}

/** Runs `act` when a form is submitted, but never twice at once. */
export function useSubmission(act: (answers: Answers) => Promise<void>): Submission {
  const [state, setState] = useState<{ isBusy: boolean; error: unknown }>({
    isBusy: false,
    error: undefined,
  });
  const isRunning = useRef(false);
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isRunning.current) return;
    isRunning.current = true;
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const all = (name: string): string[] => form.getAll(name) as string[];
    const end = (error: unknown): void => {
      isRunning.current = false;
      setState({ isBusy: false, error });
    };
    setState({ isBusy: true, error: undefined });
    act({ all, text: (name) => all(name)[0] ?? "" }).then(() => end(undefined), end);
  };
  return { ...state, submit };
}

export function Field({
  label,
  hint,
  ...input
}: { label: string; hint?: string } & InputHTMLAttributes): JSX.Element {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <input
        id={id}
        aria-describedby={hint && `${id}-hint`}
        autocomplete="off"
        spellcheck={false}
        {...input}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}
