// A JSON document. A large object or array is a list of its parts, each of which can be opened.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { MOST_BYTES, bytes, isEditable, shown } from "../../model/index";
import type { ChosenKey, KeyCommand } from "../../model/index";
import { AskButton, Paged, Pending, Table, Trouble } from "../../parts/index";
import type { Page, TableColumn } from "../../parts/index";
import type { KeyChanges } from "./key-changes";
import { commandsOn } from "./key-commands";

/** Names of members, and indexes of arrays. */
type Steps = readonly (string | number)[];

interface Part {
  readonly steps: Steps;
  readonly type: string;
  readonly size: number;
}

const PAGE = 20;

/** A path without `$` has one match, so replies are not wrapped in a list. */
function pathOf(steps: Steps): string {
  return steps.map((step) => `[${JSON.stringify(step)}]`).join("") || ".";
}

async function partAt(run: KeyCommand, steps: Steps): Promise<Part> {
  const path = pathOf(steps);
  const [[type], [size]] = await Promise.all([
    run("JSON.TYPE $1 $2", path),
    run("JSON.DEBUG MEMORY $1 $2", path),
  ]);
  return { steps, type: type as string, size: size as number };
}

async function partsOf(run: KeyCommand, { steps, type }: Part, cursor = "0"): Promise<Page<Part>> {
  const first = Number(cursor);
  const reply = await run(type === "object" ? "JSON.OBJKEYS $1 $2" : "JSON.ARRLEN $1 $2", pathOf(steps));
  const count = type === "object" ? reply.length : (reply[0] as number);
  const indexes = Array.from({ length: Math.min(PAGE, count - first) }, (_, at) => first + at);
  const names = indexes.map((at) => (type === "object" ? (reply[at] as string) : at));
  const rows = await Promise.all(names.map((name) => partAt(run, [...steps, name])));
  return { rows, next: first + PAGE < count ? String(first + PAGE) : null };
}

export function JsonDocument({ chosen, changes }: { chosen: ChosenKey; changes: KeyChanges }): JSX.Element {
  const { client, may, changes: version } = useSession();
  const [steps, open] = useState<Steps>([]);
  const path = pathOf(steps);
  const { value, error } = useLoaded(
    async ({ signal }) => {
      const run = commandsOn(client, chosen, signal);
      const part = await partAt(run, steps);
      if (part.size > MOST_BYTES) return { part };
      const [text] = await run('JSON.GET $1 INDENT "  " NEWLINE "\\n" SPACE " " $2', path);
      return { part, text };
    },
    { subject: path, version },
  );
  const { part, text } = value ?? {};
  const hasParts = text === undefined && (part?.type === "object" || part?.type === "array");
  const columns: TableColumn<Part>[] = [
    {
      title: "Part",
      kind: "text",
      cell: (row) => (
        <button class="link mono" onClick={() => open(row.steps)}>
          {shown(row.steps.at(-1), 200) || "(empty name)"}
        </button>
      ),
    },
    { title: "Type", cell: ({ type }) => type },
    { title: "Size", kind: "number", cell: ({ size }) => bytes(size) },
  ];
  return (
    <>
      {value === undefined ? <Pending error={error} /> : <Trouble errors={[error]} />}
      <div class="card-body key-facts">
        <div class="row">
          {steps.length > 0 && (
            <button class="button small" onClick={() => open(steps.slice(0, -1))}>
              Up
            </button>
          )}
          <code>${steps.length > 0 && shown(path, 1000)}</code>
        </div>
        {may.changeData && isEditable(text) && (
          <AskButton verb="Edit" of="the value" ask={() => changes.editJson(path, text)} />
        )}
        {text !== undefined && (
          <pre class="value" tabindex={0}>
            {shown(text, 4 * MOST_BYTES)}
          </pre>
        )}
        {part && text === undefined && !hasParts && (
          <p class="soft">This text has {bytes(part.size)}, which is too much to show.</p>
        )}
      </div>
      {hasParts && (
        <Paged<Part>
          key={path}
          load={(cursor, { signal }) => partsOf(commandsOn(client, chosen, signal), part, cursor)}
          empty={<p class="loading">It is empty.</p>}
          show={(rows) => <Table rows={rows} columns={columns} />}
        />
      )}
    </>
  );
}
