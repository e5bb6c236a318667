// The server describes the types of modules, so the console needs no code for each of them.
import type { RedisTypes } from "../model/index";

/** The file lies beside the page, and the browser keeps it. */
export async function loadTypeViews({ signal }: { signal: AbortSignal }): Promise<RedisTypes> {
  const response = await fetch("type-views.json", { signal });
  if (!response.ok) throw new Error(`The node did not describe its types: status ${response.status}.`);
  return (await response.json()) as RedisTypes;
}
