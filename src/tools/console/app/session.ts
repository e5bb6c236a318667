// What every page gets from the frame around it.
import { createContext } from "preact";
import type { ComponentChildren } from "preact";
import { useContext } from "preact/hooks";
import type { Client, Identity, Manager } from "../../../client/index";

/** A change that happens only after the user has confirmed it. */
export interface Question {
  readonly title: string;
  readonly text: string;
  readonly fields?: ComponentChildren;
  /** On the button. */
  readonly verb: string;
  readonly isDangerous?: boolean;
  readonly isWide?: boolean;
  /** Resolves with a sentence that reports the success, or with "" if the page shows it. */
  readonly act: (manager: Manager, answers: Answers) => Promise<string>;
}

/** The values of a form's fields, by their names. */
export interface Answers {
  text(name: string): string;
  all(name: string): string[];
}

export interface Session {
  readonly client: Client;
  readonly manager: Manager;
  readonly me: Identity;
  readonly may: Readonly<Record<"view" | "operate" | "administer" | "useData" | "changeData", boolean>>;
  /** Rises with each change that the user makes, so that pages load again at once. */
  readonly changes: number;
  readonly ask: (question: Question) => void;
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session {
  return useContext(SessionContext)!;
}

/** Only decides what is offered. The server checks every call. */
export function rightsOf({ roles, data_access, data_changes }: Identity): Session["may"] {
  const administer = roles.includes("admin");
  return {
    view: roles.length > 0,
    operate: administer || roles.includes("operator"),
    administer,
    useData: data_access,
    changeData: data_changes,
  };
}
