// Finds Redis keys: by their exact name at once, and by a part of it with SCAN.
import type { JSX } from "preact";
import { BasaltError } from "../../../client/index";
import type { Binary, Client } from "../../../client/index";
import type { PageProps } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { loadTypeViews } from "../../app/type-views";
import {
  addressOfKey,
  fullPage,
  isNamed,
  keyAt,
  patternOf,
  redisType,
  shown,
  unescaped,
} from "../../model/index";
import type { ChosenKey, GoesOn } from "../../model/index";
import { AskButton, Empty, Paged, Trouble, useSearch } from "../../parts/index";
import type { Page } from "../../parts/index";
import { Choices, DatabaseChoice } from "./choices";
import { commandsOn } from "./key-commands";
import { newKey } from "./new-key";
import { RedisValue } from "./redis-value";

type Key = string | Binary;

const PAGE = 50;
const BY_NAME = new Intl.Collator("en", { numeric: true });

export function RedisKeys({ rest }: PageProps): JSX.Element {
  const { client, may, changes } = useSession();
  const search = useSearch();
  const chosen = keyAt(rest);
  const [database, text] = [Number(search.text("database")), search.text("pattern")];
  const exact = useLoaded(
    async ({ signal }) =>
      text !== "" && (await nameOfType(client, { key: unescaped(text), database }, signal)) !== undefined,
    { subject: search.round, version: changes },
  );

  const load = async (
    start: string | undefined,
    { signal }: { signal: AbortSignal },
    goesOn: GoesOn<Key>,
  ): Promise<Page<Key>> => {
    const { rows, next } = await fullPage<Key>(PAGE, start, goesOn, async ({ cursor = "0", count }) => {
      const words = [cursor, "MATCH", patternOf(text), "COUNT", count];
      const [after, found] = (await client.query("SCAN", words, { database, signal })).rows as [
        string,
        Key[],
      ];
      return {
        rows: found.filter((key) => text === "" || !isNamed(key, text)),
        next: after === "0" ? null : after,
      };
    });
    return { rows: rows.toSorted((a, b) => BY_NAME.compare(shown(a, 200), shown(b, 200))), next };
  };
  const empty =
    text === "" ? (
      <Empty title="No keys yet" text="Write one with any Redis client, or right here.">
        <a class="button" href="#/data/command">
          Run a command
        </a>
      </Empty>
    ) : (
      exact.value !== true && <Empty title="No key matches" />
    );
  const show = (keys: readonly Key[]): JSX.Element => (
    <KeyList keys={keys} database={database} chosen={chosen} />
  );
  return (
    <div class="browser">
      <section class="card" aria-label="Keys">
        <form class="key-search" onSubmit={search.submit}>
          <input
            type="search"
            name="pattern"
            aria-label="Text or pattern of keys"
            placeholder="Name, text, or user:*"
            spellcheck={false}
          />
          <DatabaseChoice change={({ form }) => form!.requestSubmit()} />
          <button class="button">Find</button>
        </form>
        {may.changeData && (
          <div class="key-tools">
            <AskButton verb="Add a key" ask={() => newKey(client, database)} />
          </div>
        )}
        <Trouble errors={[exact.error]} />
        {exact.value === true && show([unescaped(text)])}
        <Paged key={search.round} load={load} empty={empty} show={show} />
      </section>
      {chosen ? (
        <RedisValue key={addressOfKey(chosen)} chosen={chosen} />
      ) : (
        <div class="card centred">
          <Empty title="Choose a key" text="Its value, its expiry and its shard appear here." />
        </div>
      )}
    </div>
  );
}

interface KeyListProps {
  readonly keys: readonly Key[];
  readonly database: number;
  readonly chosen: ChosenKey | undefined;
}

function KeyList({ keys, database, chosen }: KeyListProps): JSX.Element {
  const { client, changes } = useSession();
  const addressOf = (key: Key): string => addressOfKey({ key, database });
  const types = useLoaded(
    async ({ signal }) => {
      const [views, names] = await Promise.all([
        loadTypeViews({ signal }),
        Promise.all(keys.map((key) => nameOfType(client, { key, database }, signal))),
      ]);
      return names.map((name) => name && redisType(name, views).title);
    },
    { subject: keys.map(addressOf).join(), version: changes },
  );
  return (
    <>
      <Trouble errors={[types.error]} />
      <Choices
        items={keys}
        tags={types.value}
        chosen={keys.find((key) => chosen && addressOf(key) === addressOfKey(chosen))}
        choose={(key) => location.replace(addressOf(key))}
      />
    </>
  );
}

/** undefined if the key is missing. SCAN also names keys that the user may not read, and those count as missing. */
async function nameOfType(
  client: Client,
  chosen: ChosenKey,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    const [name] = await commandsOn(client, chosen, signal)("TYPE");
    return name === "none" ? undefined : (name as string);
  } catch (error) {
    if (error instanceof BasaltError && error.status === 403) return undefined;
    throw error;
  }
}
