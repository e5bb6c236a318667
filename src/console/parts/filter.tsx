// Two ways to narrow a list: in the browser while the user types, or on the server when a form is submitted.
import type { JSX } from "preact";
import { useState } from "preact/hooks";

interface FilterProps {
  readonly label: string;
  readonly placeholder: string;
  readonly value: string;
  readonly change: (text: string) => void;
}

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

export interface Search {
  /** Rises with each submission, so the same search can be repeated. */
  readonly round: number;
  readonly text: (name: string) => string;
  readonly submit: (event: Event) => void;
}

/** The fields of a form, as they were when it was last submitted. */
export function useSearch(): Search {
  const [{ round, form }, setState] = useState({ round: 0, form: new FormData() });
  return {
    round,
    text: (name) => (form.get(name) as string | null) ?? "",
    submit(event) {
      event.preventDefault();
      setState({ round: round + 1, form: new FormData(event.currentTarget as HTMLFormElement) });
    },
  };
}
