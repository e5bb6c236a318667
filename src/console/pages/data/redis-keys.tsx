// Finds Redis keys with SCAN.
import type { JSX } from "preact";
import type { Binary } from "../../../client/index";
import type { PageProps } from "../../app/cluster";
import { useSession } from "../../app/session";
import { addressOfKey, keyAt, shown } from "../../model/index";
import { Empty, Paged, useSearch } from "../../parts/index";
import type { Page } from "../../parts/index";
import { Choices, DatabaseChoice } from "./choices";
import { RedisValue } from "./redis-value";

type Key = string | Binary;

const PAGE = 100;
/** A rare pattern must not walk through a large database in one go. */
const MOST_SCANS = 20;
const WIDE_SCAN = 1000;
const BY_NAME = new Intl.Collator("en", { numeric: true });

export function RedisKeys({ rest }: PageProps): JSX.Element {
  const { client } = useSession();
  const search = useSearch();
  const chosen = keyAt(rest);
  const [database, text] = [Number(search.text("database")), search.text("pattern")];
  const pattern = /[*?[\\]/.test(text) ? text : `*${text}*`;
  const addressOf = (key: Key): string => addressOfKey({ key, database });

  const load = async (cursor = "0", { signal }: { signal: AbortSignal }): Promise<Page<Key>> => {
    const keys: Key[] = [];
    for (let scans = 0; scans < MOST_SCANS && keys.length < PAGE / 2; scans++) {
      const words = [cursor, "MATCH", pattern, "COUNT", scans < 2 ? PAGE : WIDE_SCAN];
      const [next, found] = (await client.query("SCAN", words, { database, signal })).rows as [string, Key[]];
      keys.push(...found);
      if ((cursor = next) === "0") break;
    }
    keys.sort((a, b) => BY_NAME.compare(shown(a, 200), shown(b, 200)));
    return { rows: keys, next: cursor === "0" ? null : cursor };
  };
  const empty =
    text === "" ? (
      <Empty title="No keys yet" text="Write one with any Redis client, or right here.">
        <a class="button" href="#/data/command">
          Run a command
        </a>
      </Empty>
    ) : (
      <Empty title="No key matches" />
    );
  return (
    <div class="browser">
      <section class="card" aria-label="Keys">
        <form class="key-search" onSubmit={search.submit}>
          <input
            type="search"
            name="pattern"
            aria-label="Text or pattern of keys"
            placeholder="Text, or user:*"
            spellcheck={false}
          />
          <DatabaseChoice change={({ form }) => form!.requestSubmit()} />
          <button class="button">Find</button>
        </form>
        <Paged
          key={search.round}
          load={load}
          empty={empty}
          show={(keys) => (
            <Choices
              items={keys}
              chosen={keys.find((key) => chosen && addressOf(key) === addressOfKey(chosen))}
              choose={(key) => location.replace(addressOf(key))}
            />
          )}
        />
      </section>
      {chosen ? (
        <RedisValue chosen={chosen} />
      ) : (
        <div class="card centred">
          <Empty title="Choose a key" text="Its value, its expiry and its shard appear here." />
        </div>
      )}
    </div>
  );
}
