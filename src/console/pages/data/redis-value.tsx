// One Redis key: its expiry, and the beginning of its value.
import type { JSX } from "preact";
import type { Client } from "../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import {
  JSON_TYPE,
  MOST_BYTES,
  addressOfKey,
  bytes,
  duration,
  isBinary,
  isEditable,
  redisType,
  shown,
  whole,
  withoutCutCharacter,
} from "../../model/index";
import type { ChosenKey } from "../../model/index";
import { AskButton, Card, Empty, Facts, Table, values } from "../../parts/index";
import { KeyChanges } from "./key-changes";
import type { ElementRow } from "./key-changes";

type Value = NonNullable<Awaited<ReturnType<typeof readValue>>>;

async function readValue(client: Client, { key, database }: ChosenKey, signal: AbortSignal) {
  const run = <Row,>(query: string) => client.query<Row>(query, [key], { database, signal });
  const { rows: names, shard_id: shard } = await run<string>("TYPE");
  const name = names[0]!;
  if (name === "none") return null;
  const type = redisType(name);
  const [ttl, sizes] = await Promise.all([
    run<number>("PTTL"),
    type.size === undefined ? undefined : run<number>(type.size),
  ]);
  const size = sizes?.rows[0];
  // No command reads the beginning of a document.
  const read = name === JSON_TYPE && size! > MOST_BYTES ? undefined : type.read;
  const { rows = [] } = read === undefined ? {} : await run(read);
  const elements = read?.includes("SCAN") === true ? (rows[1] as unknown[]) : rows.flat();
  return { name, type, shard, ttlMs: ttl.rows[0]!, size, elements };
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
  const { name, type, shard, ttlMs, size, elements } = value;
  const { columns = [] } = type;
  const changes = new KeyChanges(client, chosen, name);
  const isText = columns.length === 0;
  const rows = Array.from({ length: isText ? 0 : elements.length / columns.length }, (_, at) => ({
    at,
    cells: elements.slice(at * columns.length, (at + 1) * columns.length),
  }));
  const isCut = (size ?? 0) > (isText ? MOST_BYTES : rows.length);
  const text = isCut ? withoutCutCharacter(elements[0]) : elements[0];
  const part = isText
    ? text === undefined
      ? "Nothing: it is too large"
      : `Only ${bytes(MOST_BYTES)}`
    : `Only ${whole(rows.length)}`;
  const actions = (row: ElementRow): JSX.Element => {
    const of = shown(row.cells[0], 60);
    return (
      <>
        {type.element?.write !== undefined && isEditable(row.cells.at(-1)) && (
          <AskButton verb="Edit" of={of} ask={() => changes.editElement(row)} />
        )}
        <AskButton verb="Remove" of={of} ask={() => changes.removeElement(row)} />
      </>
    );
  };
  return (
    <>
      <div class="card-body key-facts">
        <Facts
          facts={{
            [isText ? "Size" : "Elements"]:
              size === undefined ? undefined : isText ? bytes(size) : whole(size),
            Expires: ttlMs < 0 ? "Never" : `In ${duration(ttlMs)}`,
            Shard: shard,
            Encoding: isText && isBinary(text) ? "Binary" : undefined,
            Shown: isCut ? part : undefined,
          }}
        />
        {may.changeData && (
          <div class="row">
            {isText && !isCut && isEditable(text) && (
              <AskButton verb="Edit" of="the value" ask={() => changes.editText(text)} />
            )}
            <AskButton verb="Set expiry" ask={() => changes.expire(ttlMs)} />
            <AskButton verb="Delete" of="the key" ask={() => changes.remove()} />
          </div>
        )}
        {isText && text !== undefined && (
          <pre class="value" tabindex={0}>
            {shown(text, 4 * MOST_BYTES)}
          </pre>
        )}
      </div>
      {!isText && (
        <Table
          rows={rows}
          pageSize={10}
          columns={columns.map((title, at) => values<ElementRow>(title, ({ cells }) => cells[at], 1000))}
          {...(may.changeData && type.element && { actions })}
        />
      )}
    </>
  );
}
