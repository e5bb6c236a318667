// The progress of sagas, as Redis keys. README.md in this folder has the format.
//
// A runner holds a lease on its saga, and every write checks that lease in the same script. So a runner that has been paused for too long
// cannot overwrite the work of its successor. Each script may run twice, so all are sent as idempotent.
import type { QueryOptions, QueryResult } from "./queries";

export interface SagaClient {
  query(query: string, params: readonly string[], options: QueryOptions): Promise<QueryResult>;
}

export type SagaStatus = "running" | "compensating" | "completed" | "compensated";

export interface SagaRecord {
  readonly format: 1;
  readonly status: SagaStatus;
  /** The names of the steps. A runner with other steps refuses the saga. */
  readonly steps: readonly string[];
  readonly input: unknown;
  readonly results: Readonly<Record<string, unknown>>;
  /** Running: the number of finished steps. Compensating: the number of steps that are left to undo. */
  readonly position: number;
  readonly error?: string;
}

export interface Claim {
  /** Grows with every runner that takes the saga. */
  readonly fence: number;
  readonly record: SagaRecord;
}

/** KEYS: saga, lease, open sagas. ARGV: runner, lease time, id, the first record or "". Returns an answer, the fence and the record. */
const CLAIM = `
local record = redis.call('hget', KEYS[1], 'record')
if not record and ARGV[4] == '' then redis.call('srem', KEYS[3], ARGV[3]) return {'absent'} end
if record and redis.call('sismember', KEYS[3], ARGV[3]) == 0 then return {'ended', '0', record} end
local holder = redis.call('get', KEYS[2])
if holder and holder ~= ARGV[1] then return {'busy'} end
redis.call('set', KEYS[2], ARGV[1], 'px', ARGV[2])
if not record then
  record = ARGV[4]
  redis.call('hset', KEYS[1], 'record', record)
  redis.call('sadd', KEYS[3], ARGV[3])
end
if not holder then
  redis.call('hset', KEYS[1], 'runner', ARGV[1], 'write', 0)
  redis.call('hincrby', KEYS[1], 'fence', 1)
end
return {'claimed', redis.call('hget', KEYS[1], 'fence'), record}`;

/** ARGV: runner, the number of this write, record, and for the last write the id and the time to keep the saga. */
const SAVE = `
if redis.call('hget', KEYS[1], 'runner') ~= ARGV[1] then return 0 end
if tonumber(redis.call('hget', KEYS[1], 'write')) >= tonumber(ARGV[2]) then return 1 end
if redis.call('get', KEYS[2]) ~= ARGV[1] then return 0 end
redis.call('hset', KEYS[1], 'record', ARGV[3], 'write', ARGV[2])
if KEYS[3] then
  redis.call('srem', KEYS[3], ARGV[4])
  redis.call('del', KEYS[2])
  redis.call('pexpire', KEYS[1], ARGV[5])
end
return 1`;

/** ARGV: runner, lease time. A time of 0 ends the lease. */
const EXTEND = `
if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('pexpire', KEYS[1], ARGV[2])`;

export function hasEnded({ status }: SagaRecord): boolean {
  return status === "completed" || status === "compensated";
}

/** One runner's access to one saga. */
export class SagaStore {
  private readonly runner = crypto.randomUUID();
  private readonly saga: string;
  private readonly lease: string;
  private readonly open: string;
  private writes = 0;

  constructor(
    private readonly client: SagaClient,
    name: string,
    private readonly id: string,
  ) {
    this.saga = `saga:{${name}:${id}}`;
    this.lease = `saga-lease:{${name}:${id}}`;
    this.open = openKeyOf(name);
  }

  /** The ids of the sagas that have begun and not ended. */
  static async openIds(client: SagaClient, name: string, signal: AbortSignal | undefined): Promise<string[]> {
    const { rows } = await client.query("SMEMBERS", [openKeyOf(name)], { idempotent: true, signal });
    return rows as string[];
  }

  async read(signal: AbortSignal | undefined): Promise<SagaRecord | undefined> {
    const { rows } = await this.client.query("HGET", [this.saga, "record"], { idempotent: true, signal });
    return rows.length === 0 ? undefined : recordOf(rows[0]);
  }

  /** Creates the saga with `first` if it does not exist. A saga that has ended is returned without a lease. */
  async claim(
    first: SagaRecord | undefined,
    leaseMs: number,
    signal?: AbortSignal,
  ): Promise<Claim | "busy" | "absent"> {
    const words = [this.runner, leaseMs, this.id, JSON.stringify(first) ?? ""];
    const [answer, fence, record] = await this.run(CLAIM, [this.saga, this.lease, this.open], words, signal);
    if (answer === "busy" || answer === "absent") return answer;
    return { fence: Number(fence), record: recordOf(record) };
  }

  /** false if the lease is lost. The record of a saga that has ended also releases the lease. */
  async save(record: SagaRecord, keepMs: number, signal: AbortSignal): Promise<boolean> {
    const keys = [this.saga, this.lease, ...(hasEnded(record) ? [this.open] : [])];
    const words = [this.runner, ++this.writes, JSON.stringify(record), this.id, keepMs];
    return (await this.run(SAVE, keys, words, signal))[0] === 1;
  }

  /** false if the lease is lost. */
  async extend(leaseMs: number, signal: AbortSignal): Promise<boolean> {
    return (await this.run(EXTEND, [this.lease], [this.runner, leaseMs], signal))[0] === 1;
  }

  private async run(
    script: string,
    keys: readonly string[],
    words: readonly (string | number)[],
    signal: AbortSignal | undefined,
  ): Promise<readonly unknown[]> {
    const params = [script, keys.length, ...keys, ...words].map(String);
    return (await this.client.query("EVAL", params, { idempotent: true, signal })).rows;
  }
}

function openKeyOf(name: string): string {
  return `saga-open:${name}`;
}

function recordOf(json: unknown): SagaRecord {
  const record = JSON.parse(json as string) as SagaRecord;
  if (record.format !== 1) throw new Error("This saga was written by a later version of the library.");
  return record;
}
