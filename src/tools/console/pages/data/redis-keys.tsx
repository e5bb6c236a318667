// Finds Redis keys: by their exact name at once, and by a part of it with SCAN.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Binary } from "../../../../client/index";
import type { PageProps } from "../../app/cluster";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { loadTypeViews } from "../../app/type-views";
import {
  OWN_SCAN,
  REDIS_TYPES,
  addressOfKey,
  fullPage,
  isNamed,
  keyAt,
  patternOf,
  shown,
  unescaped,
} from "../../model/index";
import type { GoesOn } from "../../model/index";
import { AskButton, Empty, Paged, Trouble, useSearch } from "../../parts/index";
import type { Page } from "../../parts/index";
import { DatabaseChoice } from "./choices";
import { KeyList, answerIfAllowed } from "./key-list";
import { newKey } from "./new-key";
import { RedisValue } from "./redis-value";

type Key = string | Binary;

/** Without a search, keys are grouped into a tree, which shows few of them at once. */
const PAGE = { flat: 50, tree: 1000 } as const;
const BY_NAME = new Intl.Collator("en", { numeric: true });

export function RedisKeys({ rest }: PageProps): JSX.Element {
  const { client, may, changes } = useSession();
  const search = useSearch();
  const chosen = keyAt(rest);
  const [database, text, type] = [
    Number(search.text("database")),
    search.text("pattern"),
    search.text("type"),
  ];
  const views = useLoaded(loadTypeViews);
  const [listed, setListed] = useState<ReadonlyMap<string, number>>(new Map());
  const exact = useLoaded(
    async ({ signal }) => {
      const found =
        text && (await answerIfAllowed(client, { key: unescaped(text), database }, "TYPE", signal));
      return type === "" ? Boolean(found) && found !== "none" : found === type;
    },
    { subject: search.round, version: changes },
  );

  const load = async (
    start: string | undefined,
    { signal }: { signal: AbortSignal },
    goesOn: GoesOn<Key>,
  ): Promise<Page<Key>> => {
    const { rows, next } = await fullPage<Key>(
      text === "" ? PAGE.tree : PAGE.flat,
      start,
      goesOn,
      async ({ cursor = "0", count }) => {
        const words = [
          cursor,
          ...OWN_SCAN,
          "MATCH",
          patternOf(text),
          "COUNT",
          count,
          ...(type === "" ? [] : ["TYPE", type]),
        ];
        const [after, found] = (await client.query("SCAN", words, { database, signal })).rows as [
          string,
          Key[],
        ];
        return {
          rows: found.filter((key) => text === "" || !isNamed(key, text)),
          next: after === "0" ? null : after,
        };
      },
    );
    return { rows: rows.toSorted((a, b) => BY_NAME.compare(shown(a, 200), shown(b, 200))), next };
  };
  const empty =
    text === "" && type === "" ? (
      <Empty title="No keys yet" text="Write one with any Redis client, or right here.">
        <a class="button" href="#/data/command">
          Run a command
        </a>
      </Empty>
    ) : (
      exact.value !== true && <Empty title="No key matches" />
    );
  const show = (keys: readonly Key[], areAll: boolean): JSX.Element => (
    <KeyList
      keys={keys}
      areAll={areAll}
      database={database}
      chosen={chosen}
      views={views.value}
      isTree={text === ""}
      listed={listed}
      setListed={setListed}
    />
  );
  return (
    <div class="browser">
      <section class="card" aria-label="Keys">
        <form class="key-search wrapped" onSubmit={search.submit}>
          <input
            type="search"
            name="pattern"
            aria-label="Text or pattern of keys"
            placeholder="Name, text, or user:*"
            spellcheck={false}
          />
          <DatabaseChoice change={({ form }) => form!.requestSubmit()} />
          <select
            name="type"
            aria-label="Kind of keys"
            onChange={(event) => event.currentTarget.form!.requestSubmit()}
          >
            <option value="">Any type</option>
            {Object.entries({ ...views.value, ...REDIS_TYPES })
              .toSorted(([, one], [, other]) => BY_NAME.compare(one.title, other.title))
              .map(([name, { title }]) => (
                <option key={name} value={name}>
                  {title}
                </option>
              ))}
          </select>
          <button class="button">Find</button>
        </form>
        {may.changeData && (
          <div class="key-tools">
            <AskButton verb="Add a key" ask={() => newKey(client, database)} />
          </div>
        )}
        <Trouble errors={[exact.error, views.error]} />
        {exact.value === true && show([unescaped(text)], true)}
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
