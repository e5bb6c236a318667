// One Redis key. Only the beginning of its value is read, so a huge key costs no more than a small one.
import type { JSX } from "preact";
import type { Binary, Client } from "../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { bytes, duration, whole } from "../../model/format";
import { isBinary, shown, withoutCutCharacter } from "../../model/values";
import { Card, Empty, Facts, Pending } from "../../parts/marks";
import { Table } from "../../parts/table";

interface Chosen {
  readonly key: string | Binary;
  readonly database: number;
}

interface Reading {
  readonly size: string;
  readonly read: string;
  /** Of a collection. Each row of its table takes this many elements of the reply. */
  readonly columns: readonly string[];
}

const MOST_BYTES = 16_384;
const MOST_ELEMENTS = 200;

const READINGS: Readonly<Record<string, Reading>> = {
  string: { size: "STRLEN", read: `GETRANGE $1 0 ${MOST_BYTES - 1}`, columns: [] },
  hash: { size: "HLEN", read: `HSCAN $1 0 COUNT ${MOST_ELEMENTS}`, columns: ["Field", "Value"] },
  list: { size: "LLEN", read: `LRANGE $1 0 ${MOST_ELEMENTS - 1}`, columns: ["Element"] },
  set: { size: "SCARD", read: `SSCAN $1 0 COUNT ${MOST_ELEMENTS}`, columns: ["Member"] },
  zset: { size: "ZCARD", read: `ZRANGE $1 0 ${MOST_ELEMENTS - 1} WITHSCORES`, columns: ["Member", "Score"] },
  stream: { size: "XLEN", read: `XRANGE $1 - + COUNT ${MOST_ELEMENTS}`, columns: ["Id", "Fields"] },
};

interface Value {
  readonly type: string;
  readonly shard: string;
  readonly ttlMs: number;
  readonly size: number;
  readonly elements: readonly unknown[];
}

async function readValue(
  client: Client,
  { key, database }: Chosen,
  signal: AbortSignal,
): Promise<Value | null> {
  const run = <Row,>(query: string) => client.query<Row>(query, [key], { database, signal });
  const {
    rows: [type = "none"],
    shard_id: shard,
  } = await run<string>("TYPE");
  const reading = READINGS[type];
  if (reading === undefined) return null;
  const [ttl, size, { rows }] = await Promise.all([
    run<number>("PTTL"),
    run<number>(reading.size),
    run(reading.read),
  ]);
  const elements = reading.read.includes("SCAN")
    ? (rows[1] as unknown[])
    : type === "stream"
      ? rows.flat()
      : rows;
  return { type, shard, ttlMs: ttl.rows[0]!, size: size.rows[0]!, elements };
}

export function RedisValue({ chosen }: { chosen: Chosen }): JSX.Element {
  const { client } = useSession();
  const { value, error } = useLoaded(({ signal }) => readValue(client, chosen, signal), { subject: chosen });
  return (
    <Card title={shown(chosen.key, 200)} tools={value && <span class="tag good">{value.type}</span>}>
      {value === undefined ? (
        <Pending error={error} />
      ) : value === null ? (
        <Empty title="This key is gone" />
      ) : (
        <Content {...value} />
      )}
    </Card>
  );
}

function Content({ type, shard, ttlMs, size, elements }: Value): JSX.Element {
  const { columns } = READINGS[type]!;
  const isString = columns.length === 0;
  const rows = isString
    ? []
    : Array.from({ length: elements.length / columns.length }, (_, at) =>
        elements.slice(at * columns.length, (at + 1) * columns.length),
      );
  const isCut = size > (isString ? MOST_BYTES : rows.length);
  const text = isCut ? withoutCutCharacter(elements[0]) : elements[0];
  return (
    <>
      <div class="card-body">
        <Facts
          facts={{
            [isString ? "Size" : "Elements"]: isString ? bytes(size) : whole(size),
            Expires: ttlMs < 0 ? "Never" : `In ${duration(ttlMs)}`,
            Shard: shard,
            Encoding: isString && isBinary(text) ? "Binary" : undefined,
            Shown: isCut ? `Only ${isString ? bytes(MOST_BYTES) : whole(rows.length)}` : undefined,
          }}
        />
        {isString && (
          <pre class="value" tabindex={0}>
            {shown(text)}
          </pre>
        )}
      </div>
      {!isString && (
        <Table
          rows={rows}
          pageSize={10}
          columns={columns.map((title, at) => ({
            title,
            kind: "text",
            cell: (row: unknown[]) => <code>{shown(row[at], 1000)}</code>,
          }))}
        />
      )}
    </>
  );
}
