// Recognizes time series among serialized values. Unlike the other files of this folder, it does not load the Redis adapter.
import { RdbType, SKETCH_MODULE_PREFIX, moduleNameAt } from "../../../formats/rdb/index";
import type { Payload } from "../../../formats/rdb/index";
import { ReplyError } from "../../../formats/resp/index";

/** The reply to TYPE, on both servers. In Redis it is also the name in a serialized value. */
export const SERIES_TYPE = "TSDB-TYPE";

/** Stands in the place of a server's error if Basalt cannot hold a series. The message completes "Not stored: KEY: …". */
export class Unsupported extends ReplyError {}

/** The open bucket of a rule, of which the source has expired samples only in its running total. */
export interface LostBucket {
  readonly endMs: number;
  /** Completes "Not stored: KEY: …". */
  readonly error: string;
}

/** Whose serialized form a time series has. Undefined for other types. */
export function formOfSeries({ type, payload }: Payload): "redis" | "basalt" | undefined {
  const name = type === RdbType.module ? moduleNameAt(payload) : undefined;
  return name === SERIES_TYPE ? "redis" : name === `${SKETCH_MODULE_PREFIX}TS` ? "basalt" : undefined;
}
