// Errors in words for the operator.
import { BasaltError } from "../../client/index";

/** The node has sent no reply of its own. */
export function isSilence(error: unknown): boolean {
  return error instanceof BasaltError && (error.status === undefined || error.code === "BAD_REPLY");
}

export function explain(error: unknown): string {
  if (isSilence(error))
    return "The node has not answered. If you asked for a change, check whether it has happened before you try again.";
  return error instanceof Error ? error.message : String(error);
}
