// One Redis key: its expiry, and its value in the form of its type.
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { Client } from "../../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { loadTypeViews } from "../../app/type-views";
import {
  JSON_TYPE,
  MOST_BYTES,
  REDIS_TYPES,
  SERIES_TYPE,
  addressOfKey,
  bytes,
  duration,
  isBinary,
  isEditable,
  readable,
  redisType,
  rowsOf,
  shown,
  whole,
  withoutCutCharacter,
} from "../../model/index";
import type { ChosenKey } from "../../model/index";
import { AskButton, Card, Empty, Facts, Table } from "../../parts/index";
import { Collection, StreamGroups, columnsOf } from "./collection";
import { JsonDocument } from "./json-document";
import { KeyChanges } from "./key-changes";
import { TimeSeries } from "./time-series";

type Value = NonNullable<Awaited<ReturnType<typeof readValue>>>;

async function readValue(client: Client, { key, database }: ChosenKey, signal: AbortSignal) {
  const run = <Row,>(query: string) => client.query<Row>(query, [key], { database, signal });
  const { rows: names, shard_id: shard } = await run<string>("TYPE");
  const name = names[0]!;
  if (name === "none") return null;
  const type = REDIS_TYPES[name] ?? redisType(name, await loadTypeViews({ signal }));
  const [ttl, sizes] = await Promise.all([
    run<number>("PTTL"),
    type.size === undefined ? undefined : run<number>(type.size),
  ]);
  const { rows = [] } = type.read === undefined ? {} : await run(type.read);
  const size = sizes?.rows[0];
  const isCut = name === "string" && size! > MOST_BYTES;
  const text = type.columns ? undefined : isCut ? withoutCutCharacter(rows[0]) : rows[0];
  const decoded = name === "string" ? await readable(text, MOST_BYTES) : undefined;
  return { name, type, shard, ttlMs: ttl.rows[0]!, size, isCut, text, decoded, elements: rows.flat() };
}

export function RedisValue({ chosen }: { chosen: ChosenKey }): JSX.Element {
  const { client, changes } = useSession();
  const loaded = useLoaded(({ signal }) => readValue(client, chosen, signal), {
    subject: addressOfKey(chosen),
    version: changes,
  });
  const { value } = loaded;
  const tag = value && <span class="tag good">{value.type.title}</span>;
  return (
    <Card title={shown(chosen.key, 200)} tools={tag} loaded={loaded}>
      {value === null ? (
        <Empty title="This key is gone" />
      ) : (
        value && <Content chosen={chosen} value={value} />
      )}
    </Card>
  );
}

function Content({ chosen, value }: { chosen: ChosenKey; value: Value }): JSX.Element {
  const { client, may } = useSession();
  const { name, type, shard, ttlMs, size, isCut, text, decoded, elements } = value;
  const [showsStored, setShowsStored] = useState(false);
  const forms = decoded?.forms ?? [];
  const { columns, pieces } = type;
  const changes = new KeyChanges(client, chosen, name);
  return (
    <>
      <div class="card-body key-facts">
        <Facts
          facts={{
            [pieces ? "Elements" : "Size"]: size === undefined ? undefined : (pieces ? whole : bytes)(size),
            Expires: ttlMs < 0 ? "Never" : `In ${duration(ttlMs)}`,
            Shard: shard,
            Encoding: forms.join(", ") || (isBinary(text) ? "Binary" : undefined),
            Shown: isCut || decoded?.isCut === true ? `Only ${bytes(MOST_BYTES)}` : undefined,
          }}
        />
        {may.changeData && (
          <div class="row">
            {!isCut && isEditable(text) && (
              <AskButton verb="Edit" of="the value" ask={() => changes.editText(text)} />
            )}
            {pieces && <AskButton verb="Add" of="an element" ask={() => changes.addElement()} />}
            <AskButton verb="Set expiry" ask={() => changes.expire(ttlMs)} />
            <AskButton verb="Delete" of="the key" ask={() => changes.remove()} />
          </div>
        )}
        {text !== undefined && (
          <pre class="value" tabindex={0}>
            {shown(showsStored ? text : (decoded?.value ?? text), 4 * MOST_BYTES)}
          </pre>
        )}
        {forms.length > 0 && (
          <button type="button" class="button small" onClick={() => setShowsStored(!showsStored)}>
            {showsStored ? "Show it decoded" : "Show it as stored"}
          </button>
        )}
      </div>
      {name === "stream" && <StreamGroups chosen={chosen} />}
      {name === SERIES_TYPE && <TimeSeries chosen={chosen} />}
      {name === JSON_TYPE && <JsonDocument chosen={chosen} changes={changes} />}
      {pieces && <Collection key={name} chosen={chosen} type={type} changes={changes} />}
      {columns && !pieces && name !== SERIES_TYPE && (
        <Table rows={rowsOf(elements, columns.length)} columns={columnsOf(type, [])} />
      )}
    </>
  );
}
