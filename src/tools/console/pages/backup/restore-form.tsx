// Puts the command together that restores the chosen moment. It runs in a terminal, never here.
import type { JSX } from "preact";
import { useEffect, useId, useMemo, useState } from "preact/hooks";
import type { Archive } from "../../../../client/index";
import { PART_DEFAULTS, actionOf, restoreCommand, whyNotRestorable } from "../../model/index";
import type { ChosenMoment, RestoredPart, TimeSpan } from "../../model/index";
import { Field, Problem } from "../../parts/index";

interface RestoreFormProps {
  readonly archive: Archive;
  readonly windows: readonly TimeSpan[];
  readonly chosen: ChosenMoment;
  readonly choose: (moment: ChosenMoment) => void;
}

const PARTS = {
  all: {
    title: "Everything",
    into: "Into the new folder",
    effect: "It builds the data of a new node, and leaves this cluster alone.",
  },
  keys: {
    title: "Some Redis keys",
    into: "Into the Redis port",
    effect: "The keys replace those of the same name in the live cluster. All others stay.",
  },
  table: {
    title: "A DynamoDB table",
    into: "Into the DynamoDB port",
    effect: "A missing table is created. In an existing one, the items replace those with the same key.",
  },
};

export function RestoreForm({ archive, windows, chosen, choose }: RestoreFormProps): JSX.Element {
  const [part, setPart] = useState<RestoredPart>({ kind: "all", name: "", into: "" });
  const { entry, ms } = chosen;
  const id = useId();
  useEffect(() => {
    if (entry?.action === "table.delete") setPart({ kind: "table", name: entry.resource_id, into: "" });
  }, [entry?.id]);
  const field = (name: "name" | "into", label: string): JSX.Element => (
    <Field
      label={label}
      value={part[name]}
      placeholder={PART_DEFAULTS[part.kind][name]}
      autocapitalize="off"
      onInput={(event) => setPart({ ...part, [name]: event.currentTarget.value })}
    />
  );
  const problem = whyNotRestorable(windows, ms);
  return (
    <>
      <div class="restore-fields">
        <MomentField ms={ms} choose={choose} />
        <div class="field">
          <label for={id}>Restore</label>
          <select
            id={id}
            value={part.kind}
            onChange={(event) =>
              setPart({ kind: event.currentTarget.value as RestoredPart["kind"], name: "", into: "" })
            }
          >
            {Object.entries(PARTS).map(([kind, { title }]) => (
              <option value={kind}>{title}</option>
            ))}
          </select>
        </div>
        {part.kind !== "all" && field("name", part.kind === "keys" ? "Pattern" : "Table")}
        {field("into", PARTS[part.kind].into)}
      </div>
      <Problem error={problem} />
      {problem === undefined && (
        <>
          <Command text={restoreCommand(archive, chosen, part)} />
          <p class="soft">
            {entry && <strong>Just before: {actionOf(entry)}. </strong>}
            Run it on a machine that can read the archive. {PARTS[part.kind].effect}
          </p>
        </>
      )}
    </>
  );
}

/** It is written only when the moment changes. Otherwise each refresh of the page would undo half a typed date. */
function MomentField({ ms, choose }: { ms: number } & Pick<RestoreFormProps, "choose">): JSX.Element {
  return useMemo(
    () => (
      <Field
        label="Moment, in your time zone"
        type="datetime-local"
        step={1}
        value={new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 19)}
        max="9999-12-31T00:00"
        onInput={({ currentTarget: { value } }) => value !== "" && choose({ ms: Date.parse(value) })}
      />
    ),
    [ms],
  );
}

/** Browsers offer the clipboard only with TLS, or on the same machine. A click selects the text in any case. */
export function Command({ text }: { text: string }): JSX.Element {
  const [copied, setCopied] = useState<string>();
  const copy = (): void =>
    void navigator.clipboard.writeText(text).then(
      () => setCopied(text),
      () => undefined,
    );
  return (
    <div class="command">
      <code>{text}</code>
      {isSecureContext && (
        <button class="button small" onClick={copy}>
          {copied === text ? "Copied" : "Copy"}
        </button>
      )}
    </div>
  );
}
