// A table that sorts, and draws only one page of its rows. So thousands of rows cost no more than twenty.
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { whole } from "../model/format";

export interface TableColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the column sortable. */
  readonly order?: (row: Row) => number;
  /** `text` may wrap. `actions` has a title only for screen readers. */
  readonly kind?: "number" | "text" | "actions";
}

interface TableProps<Row> {
  readonly columns: readonly TableColumn<Row>[];
  readonly rows: readonly Row[];
  readonly keyOf?: (row: Row) => string;
  readonly pageSize?: number;
}

export function Table<Row>({ columns, rows, keyOf, pageSize = 20 }: TableProps<Row>): JSX.Element {
  const [sorting, setSorting] = useState<{ title: string; sign: number }>();
  const [wantedPage, setPage] = useState(0);
  const order = columns.find(({ title }) => title === sorting?.title)?.order;
  const sorted = order && sorting ? rows.toSorted((a, b) => sorting.sign * (order(a) - order(b))) : rows;
  const pages = Math.max(1, Math.ceil(rows.length / pageSize));
  const page = Math.min(wantedPage, pages - 1);
  const first = page * pageSize;
  const shown = sorted.slice(first, first + pageSize);
  const sortBy = (title: string): void => {
    setSorting({ title, sign: sorting?.title === title ? -sorting.sign : -1 });
    setPage(0);
  };
  const direction = sorting?.sign === 1 ? "ascending" : "descending";
  return (
    <>
      <div class="scroll">
        <table>
          <thead>
            <tr>
              {columns.map(({ title, kind, order }) => (
                <th
                  scope="col"
                  class={kind === "number" ? kind : undefined}
                  aria-sort={sorting?.title === title ? direction : undefined}
                >
                  {order ? (
                    <button type="button" onClick={() => sortBy(title)}>
                      {title}
                    </button>
                  ) : (
                    <span class={kind === "actions" ? "unseen" : undefined}>{title}</span>
                  )}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row, at) => (
              <tr key={keyOf?.(row) ?? at}>
                {columns.map(({ title, cell, kind }) =>
                  kind === "actions" ? (
                    <td>
                      <div class="actions">{cell(row)}</div>
                    </td>
                  ) : (
                    <td class={kind} data-title={title}>
                      {cell(row)}
                    </td>
                  ),
                )}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {pages > 1 && (
        <Pager
          text={`${whole(first + 1)}–${whole(first + shown.length)} of ${whole(rows.length)}`}
          previous={page > 0 ? () => setPage(page - 1) : undefined}
          next={page < pages - 1 ? () => setPage(page + 1) : undefined}
        />
      )}
    </>
  );
}

interface PagerProps {
  readonly text: string;
  readonly previous: (() => void) | undefined;
  readonly next: (() => void) | undefined;
}

/** Its buttons are never `disabled`, because they would lose the keyboard's focus on the last page. */
export function Pager({ text, previous, next }: PagerProps): JSX.Element {
  return (
    <div class="pager">
      <span>{text}</span>
      <button type="button" class="button small" aria-disabled={!previous} onClick={previous}>
        Previous
      </button>
      <button type="button" class="button small" aria-disabled={!next} onClick={next}>
        Next
      </button>
    </div>
  );
}
