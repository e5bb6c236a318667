// The warning that a list lacks the part of some nodes.
import type { JSX } from "preact";
import { named } from "../../model/index";
import { statusOf } from "../../parts/index";

export function SilentNodes({
  of,
}: {
  of: { readonly silent_nodes: readonly string[] } | undefined;
}): JSX.Element | null {
  if (of === undefined || of.silent_nodes.length === 0) return null;
  return (
    <p class="card-body">
      {statusOf(["warn", `The list lacks ${named("node", of.silent_nodes)}, from which no answer has come.`])}
    </p>
  );
}
