// A list that the server hands out page by page. Each page names the next by a cursor. Give it a new `key` to begin again.
import type { ComponentChildren, JSX } from "preact";
import { useRef, useState } from "preact/hooks";
import { useLoaded } from "../app/loading";
import { useSession } from "../app/session";
import { whole } from "../model/index";
import type { GoesOn } from "../model/index";
import { Pending, Problem } from "./marks";
import { Pager } from "./table";

export interface Page<Row> {
  readonly rows: readonly Row[];
  readonly next: string | null | undefined;
}

interface PagedProps<Row> {
  readonly load: (
    cursor: string | undefined,
    options: { signal: AbortSignal },
    goesOn: GoesOn<Row>,
  ) => Promise<Page<Row>>;
  /** `areAll`: there is no other page. */
  readonly show: (rows: readonly Row[], areAll: boolean) => ComponentChildren;
  /** For a list without any rows. */
  readonly empty: ComponentChildren;
  /** Keeps the first page current. */
  readonly everyMs?: number;
}

/** A search that has looked at more shows its progress. */
const LONG_SEARCH = 20_000;

export function Paged<Row>({ load, show, empty, everyMs }: PagedProps<Row>): JSX.Element {
  const { changes } = useSession();
  const [wanted, setWanted] = useState<readonly string[]>([]);
  const [search, setSearch] = useState<{ rows: readonly Row[]; lookedAt: number }>();
  const isStopped = useRef(false);
  const goesOn: GoesOn<Row> = (rows, lookedAt) => {
    if (lookedAt > LONG_SEARCH) setSearch({ rows: [...rows], lookedAt });
    return !isStopped.current;
  };
  const stop = (): void => {
    isStopped.current = true;
  };
  // The old page stays until the new one has come, and so does the focus on its buttons.
  const { value, error } = useLoaded(
    async (options) => {
      isStopped.current = false;
      const page = await load(wanted.at(-1), options, goesOn).finally(() => setSearch(undefined));
      return { ...page, cursors: wanted };
    },
    {
      version: `${changes} ${wanted.join()}`,
      ...(everyMs !== undefined && wanted.length === 0 && { everyMs }),
    },
  );
  if (search !== undefined)
    return (
      <>
        {search.rows.length > 0 && show(search.rows, false)}
        <p class="loading">
          Searched about {whole(search.lookedAt)} so far.{" "}
          <button class="button" onClick={stop}>
            Stop
          </button>
        </p>
      </>
    );
  if (value === undefined) return <Pending error={error} />;
  const { rows, next, cursors } = value;
  const [hasNext, isFirst] = [typeof next === "string", cursors.length === 0];
  const emptyPage = hasNext ? "Nothing on this page, but there is more to search." : "There is nothing more.";
  return (
    <>
      <Problem error={error} />
      {rows.length > 0 ? (
        show(rows, isFirst && !hasNext)
      ) : isFirst && !hasNext ? (
        empty
      ) : (
        <p class="loading">{emptyPage}</p>
      )}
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
