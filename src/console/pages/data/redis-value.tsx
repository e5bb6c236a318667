// One Redis key. Only the beginning of its value is read, so a huge key costs no more than a small one.
import type { JSX } from "preact";
import type { Binary, Client } from "../../../client/index";
import { useLoaded } from "../../app/loading";
import { useSession } from "../../app/session";
import { bytes, duration, isBinary, shown, whole, withoutCutCharacter } from "../../model/index";
import { Card, Empty, Facts, Table, values } from "../../parts/index";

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

type Value = NonNullable<Awaited<ReturnType<typeof readValue>>>;

async function readValue(client: Client, { key, database }: Chosen, signal: AbortSignal) {
  const run = <Row,>(query: string) => client.query<Row>(query, [key], { database, signal });
  const { rows: types, shard_id: shard } = await run<string>("TYPE");
  const reading = READINGS[types[0]!];
  if (reading === undefined) return null;
  const [ttl, size, { rows }] = await Promise.all([
    run<number>("PTTL"),
    run<number>(reading.size),
    run(reading.read),
  ]);
  const elements = reading.read.includes("SCAN") ? (rows[1] as unknown[]) : rows.flat();
  return { type: types[0]!, shard, ttlMs: ttl.rows[0]!, size: size.rows[0]!, elements };
}

export function RedisValue({ chosen }: { chosen: Chosen }): JSX.Element {
  const { client } = useSession();
  const loaded = useLoaded(({ signal }) => readValue(client, chosen, signal), { subject: chosen });
  const { value } = loaded;
  const tag = value && <span class="tag good">{value.type}</span>;
  return (
    <Card title={shown(chosen.key, 200)} tools={tag} loaded={loaded}>
      {value === null ? <Empty title="This key is gone" /> : value && <Content {...value} />}
    </Card>
  );
}

function Content({ type, shard, ttlMs, size, elements }: Value): JSX.Element {
  const columns = READINGS[type]!.columns.map((title, at) =>
    values<unknown[]>(title, (row) => row[at], 1000),
  );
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
      {!isString && <Table rows={rows} pageSize={10} columns={columns} />}
    </>
  );
}
