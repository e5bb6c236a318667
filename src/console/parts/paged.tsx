// A list that the server hands out page by page. Each page names the next by a cursor. Give it a new `key` to begin again.
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded } from "../app/loading";
import { useSession } from "../app/session";
import { Pending, Problem } from "./marks";
import { Pager } from "./table";

export interface Page<Row> {
  readonly rows: readonly Row[];
  readonly next: string | null | undefined;
}

interface PagedProps<Row> {
  readonly load: (cursor: string | undefined, options: { signal: AbortSignal }) => Promise<Page<Row>>;
  readonly show: (rows: readonly Row[]) => ComponentChildren;
  /** For a list without any rows. */
  readonly empty: ComponentChildren;
  /** Keeps the first page current. */
  readonly everyMs?: number;
}

export function Paged<Row>({ load, show, empty, everyMs }: PagedProps<Row>): JSX.Element {
  const { changes } = useSession();
  const [wanted, setWanted] = useState<readonly string[]>([]);
  // The old page stays until the new one has come, and so does the focus on its buttons.
  const { value, error } = useLoaded(
    async (options) => ({ ...(await load(wanted.at(-1), options)), cursors: wanted }),
    {
      version: `${changes} ${wanted.join()}`,
      ...(everyMs !== undefined && wanted.length === 0 && { everyMs }),
    },
  );
  if (value === undefined) return <Pending error={error} />;
  const { rows, next, cursors } = value;
  const [hasNext, isFirst] = [typeof next === "string", cursors.length === 0];
  const emptyPage = hasNext ? "Nothing on this page, but there is more to search." : "There is nothing more.";
  return (
    <>
      <Problem error={error} />
      {rows.length > 0 ? show(rows) : isFirst && !hasNext ? empty : <p class="loading">{emptyPage}</p>}
      {(hasNext || !isFirst) && (
        <Pager
          text={`Page ${cursors.length + 1}`}
          previous={isFirst ? undefined : () => setWanted(cursors.slice(0, -1))}
          next={typeof next === "string" ? () => setWanted([...cursors, next]) : undefined}
        />
      )}
    </>
  );
}
