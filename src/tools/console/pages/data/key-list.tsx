// A list of Redis keys, flat or as a tree. Each visible key loads its type, its size and its time to live.
import type { JSX } from "preact";
import { BasaltError } from "../../../../client/index";
import type { Binary, Client } from "../../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import {
  ROWS_A_STEP,
  addressOfKey,
  bytes,
  counted,
  duration,
  explain,
  joined,
  redisType,
  shown,
  treeRows,
  whole,
} from "../../model/index";
import type { ChosenKey, RedisTypes, TreeRow } from "../../model/index";
import { Name, moveFocus } from "./choices";
import { commandsOn } from "./key-commands";

interface KeyListProps {
  readonly keys: readonly (string | Binary)[];
  /** Otherwise other pages may have more keys of each folder. */
  readonly areAll: boolean;
  readonly database: number;
  readonly chosen: ChosenKey | undefined;
  readonly views: RedisTypes | undefined;
  readonly isTree: boolean;
  /** For each open folder, how many rows it shows. The page keeps this, because a search replaces its list when it ends. */
  readonly listed: ReadonlyMap<string, number>;
  readonly setListed: (listed: ReadonlyMap<string, number>) => void;
}

const INDENT_PIXELS = 14;
const MOST_INDENTS = 8;

/** The list is one stop for the Tab key, and the arrow keys move inside it. */
export function KeyList(props: KeyListProps): JSX.Element {
  const { keys, areAll, database, chosen, views, isTree, listed, setListed } = props;
  const rows = isTree ? treeRows(keys, listed) : keys.map((key): TreeRow => ({ kind: "key", key, depth: 0 }));
  const addressOf = (row: TreeRow): string =>
    row.kind === "key" ? addressOfKey({ key: row.key, database }) : `${row.kind} ${row.prefix}`;
  const current = rows.findIndex((row) => chosen && addressOf(row) === addressOfKey(chosen));
  const choose = (row: TreeRow): void => {
    if (row.kind === "key") return location.replace(addressOf(row));
    const next = new Map(listed);
    if (row.kind === "more") next.set(row.prefix, (listed.get(row.prefix) ?? ROWS_A_STEP) + ROWS_A_STEP);
    else if (!next.delete(row.prefix)) next.set(row.prefix, ROWS_A_STEP);
    setListed(next);
  };
  return (
    <div class="choices" onKeyDown={moveFocus}>
      {rows.map((row, at) => {
        const button = {
          class: `mono ${row.kind}`,
          style: { marginLeft: `${Math.min(row.depth, MOST_INDENTS) * INDENT_PIXELS}px` },
          "aria-current": at === current,
          tabindex: at === Math.max(0, current) ? 0 : -1,
          onClick: () => choose(row),
        };
        if (row.kind === "key")
          return (
            <KeyRow key={addressOf(row)} button={button} chosen={{ key: row.key, database }} views={views} />
          );
        return (
          <button
            key={addressOf(row)}
            {...button}
            aria-expanded={row.kind === "folder" ? row.isOpen : undefined}
          >
            <span>
              {row.kind === "folder"
                ? shown(row.name, 200)
                : `Show more of ${whole(row.count)}${areAll ? "" : " on this page"}`}
            </span>
            {row.kind === "folder" && (
              <small class="soft">{`${areAll ? "" : "at least "}${counted(row.count, "key")}`}</small>
            )}
          </button>
        );
      })}
    </div>
  );
}

function KeyRow({
  button,
  chosen,
  views,
}: {
  button: object;
  chosen: ChosenKey;
  views: RedisTypes | undefined;
}): JSX.Element {
  const { client, changes } = useSession();
  const { value, error } = useLoaded(({ signal }) => factsOf(client, chosen, signal), { version: changes });
  const title = value && redisType(value.type, views).title;
  const facts = error === undefined ? value?.text : explain(error);
  return (
    <button {...button} aria-description={joined(title, facts)}>
      <Name item={chosen.key} tag={title} />
      <small class="soft key-line" aria-hidden="true">
        {facts}
      </small>
    </button>
  );
}

async function factsOf(
  client: Client,
  chosen: ChosenKey,
  signal: AbortSignal,
): Promise<{ type: string; text: string } | undefined> {
  const [type, size, ttlMs] = await Promise.all(
    ["TYPE", "MEMORY USAGE", "PTTL"].map((command) => answerIfAllowed(client, chosen, command, signal)),
  );
  if (type === undefined || type === "none") return undefined;
  const expiry = typeof ttlMs === "number" && ttlMs >= 0 ? `expires in ${duration(ttlMs)}` : undefined;
  return { type: type as string, text: joined(typeof size === "number" ? bytes(size) : undefined, expiry) };
}

/** Undefined if the user may not ask. SCAN also names keys that the user may not read. */
export async function answerIfAllowed(
  client: Client,
  chosen: ChosenKey,
  command: string,
  signal: AbortSignal,
): Promise<unknown> {
  try {
    return (await commandsOn(client, chosen, signal)(command))[0];
  } catch (error) {
    if (error instanceof BasaltError && error.status === 403) return undefined;
    throw error;
  }
}
