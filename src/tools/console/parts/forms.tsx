// Fields, and the two kinds of forms: one makes a change, and the other searches.
import type { InputHTMLAttributes, JSX } from "preact";
import { useId, useRef, useState } from "preact/hooks";
import type { Answers } from "../app/session";

function answersOf(form?: HTMLFormElement): Answers {
  const fields = new FormData(form);
  const all = (name: string): string[] => fields.getAll(name) as string[];
  return { all, text: (name) => all(name)[0] ?? "" };
}

/** Runs `act` when a form is submitted, but never twice at once. */
export function useSubmission(act: (answers: Answers) => Promise<void>) {
  const [state, setState] = useState<{ isBusy: boolean; error?: unknown }>({ isBusy: false });
  const isRunning = useRef(false);
  const end = (error?: unknown): void => {
    isRunning.current = false;
    setState({ isBusy: false, error });
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    if (isRunning.current) return;
    isRunning.current = true;
    setState({ isBusy: true });
    act(answersOf(event.currentTarget as HTMLFormElement)).then(() => end(), end);
  };
  return { ...state, submit };
}

/** The fields of a form, as they were when it was last submitted. `round` rises with each submission, so the same search can be repeated. */
export function useSearch() {
  const [search, setSearch] = useState({ ...answersOf(), round: 0 });
  const submit = (event: Event): void => {
    event.preventDefault();
    setSearch({ ...answersOf(event.currentTarget as HTMLFormElement), round: search.round + 1 });
  };
  return { ...search, submit };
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

type FilterProps = Record<"label" | "placeholder" | "value", string> & { change: (text: string) => void };

/** Narrows a list while the user types. */
export function Filter({ label, change, ...input }: FilterProps): JSX.Element {
  return (
    <input
      type="search"
      aria-label={label}
      {...input}
      onInput={(event) => change(event.currentTarget.value)}
    />
  );
}

export function TextField({
  label,
  hint,
  value,
}: {
  label: string;
  hint?: string | undefined;
  value: string;
}): JSX.Element {
  const id = useId();
  const rows = Math.min(16, 2 + value.split("\n").length + Math.floor(value.length / 60));
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <textarea
        id={id}
        name={label}
        class="mono"
        rows={rows}
        defaultValue={value}
        autocapitalize="off"
        spellcheck={false}
      />
      {hint && <small>{hint}</small>}
    </div>
  );
}
