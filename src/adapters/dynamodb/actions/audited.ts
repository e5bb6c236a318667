// Records an action in the audit log. The reply to a change waits until its entry is durable.
import type { Json } from "../requests/shapes";
import { DynamoError, OUTCOME_UNKNOWN } from "../store/index";
import type { Flow } from "../store/index";
import type { Action, Call } from "./call";

/** The action fills it in as soon as it knows these. */
export interface Note {
  resourceId: string;
  detail: string;
}

export function audited(action: string, run: (call: Call, body: Json, note: Note) => Flow<Json>): Action {
  return function* (call, body) {
    const note = { resourceId: "", detail: "" };
    const record = function* (error?: string): Flow<void> {
      const stored = call.caller.audit?.({ action, ...note, error, mayHaveRun: error === OUTCOME_UNKNOWN });
      if (stored !== undefined) yield (resume) => void stored.then(resume);
    };
    try {
      const reply = yield* run(call, body, note);
      yield* record();
      return reply;
    } catch (error) {
      if (error instanceof DynamoError) yield* record(error.type);
      throw error;
    }
  };
}
