// Keys that move take the horizon of their group along. Otherwise their new owner would answer a read at a time whose versions are deleted.
import type { ByteString } from "../../../base/index";
import { notReady } from "../../../kv/index";
import type { NotReady, Session } from "../../../kv/index";
import { decodeHorizon, encodeHorizon, horizonKey } from "./row-formats";

/** The time of the group's horizon. Empty if it has none. */
export function horizonOf(session: Session, group: number): ByteString | NotReady {
  const row = session.get(horizonKey(group));
  if (row === notReady) return notReady;
  return row === null ? "" : decodeHorizon(row).time;
}

export function adoptHorizon(session: Session, group: number, time: ByteString): void | NotReady {
  const key = horizonKey(group);
  const row = session.get(key);
  if (row === notReady) return notReady;
  const before = row === null ? undefined : decodeHorizon(row);
  if (before !== undefined && before.time >= time) return;
  if (session.beforeRowChange(key) === notReady) return notReady;
  session.put(key, encodeHorizon({ time, collectedBytes: before?.collectedBytes ?? 0 }));
}
