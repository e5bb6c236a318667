// A table that sorts, and draws only one page of its rows. So thousands of rows cost no more than twenty.
import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { shown, whole } from "../model/index";

export interface TableColumn<Row> {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Makes the column sortable. */
  readonly order?: (row: Row) => number;
  /** `text` may wrap. */
  readonly kind?: "number" | "text";
}

/** A sortable column of numbers. */
export function numbers<Row>(
  title: string,
  order: (row: Row) => number,
  format: (value: number) => ComponentChildren,
): TableColumn<Row> {
  return { title, kind: "number", order, cell: (row) => format(order(row)) };
}

/** A column of keys or values, each cut to `most` characters. */
export function values<Row>(title: string, valueOf: (row: Row) => unknown, most: number): TableColumn<Row> {
  return { title, kind: "text", cell: (row) => <code>{shown(valueOf(row), most)}</code> };
}

export const byId = ({ id }: { readonly id: string }): string => id;

interface TableProps<Row> {
  readonly columns: readonly TableColumn<Row>[];
  readonly rows: readonly Row[];
  /** The buttons at the end of a row. */
  readonly actions?: (row: Row) => ComponentChildren;
  readonly keyOf?: (row: Row) => string;
  /** Stands in for a table without rows. */
  readonly empty?: JSX.Element;
  readonly pageSize?: number;
}

export function Table<Row>({
  columns,
  rows,
  actions,
  keyOf,
  empty,
  pageSize = 20,
}: TableProps<Row>): JSX.Element {
  const [sorting, setSorting] = useState<{ title: string; sign: number }>();
  const [wantedPage, setPage] = useState(0);
  if (rows.length === 0 && empty) return empty;
  const order = columns.find(({ title }) => title === sorting?.title)?.order;
  const sorted = order && sorting ? rows.toSorted((a, b) => sorting.sign * (order(a) - order(b))) : rows;
  const pages = Math.max(1, Math.ceil(rows.length / pageSize));
  const page = Math.min(wantedPage, pages - 1);
  const first = page * pageSize;
  const visible = sorted.slice(first, first + pageSize);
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
                    title
                  )}
                </th>
              ))}
              {actions && <th scope="col" aria-label="Actions" />}
            </tr>
          </thead>
          <tbody>
            {visible.map((row, at) => (
              <tr key={keyOf?.(row) ?? at}>
                {columns.map(({ title, cell, kind }) => (
                  <td class={kind} data-title={title}>
                    {cell(row)}
                  </td>
                ))}
                {actions && (
                  <td>
                    <div class="actions">{actions(row)}</div>
                  </td>
                )}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
      {pages > 1 && (
        <Pager
          text={`${whole(first + 1)}–${whole(first + visible.length)} of ${whole(rows.length)}`}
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
