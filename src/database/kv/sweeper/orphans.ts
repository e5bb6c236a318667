// Deletes the elements of an incarnation that no header names, and its rows in the index of labels.
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  LABELS_SUB_KEY,
  collectionTombstoneKey,
  elementPrefixLength,
  hasElementRows,
  labelKeys,
  owningVersion,
  parseElementKey,
  versionBytes,
} from "../../../storage/engine/index";
import type { Evaluator } from "../evaluator";
import { notReady } from "../steps";
import type { NotReady } from "../steps";

/** Call this in an evaluation of the latest view, with a candidate of storage. Returns false if the elements are alive. */
export function deleteOrphans(evaluator: Evaluator, prefix: ByteString): boolean | NotReady {
  const { session, ownership } = evaluator;
  // The elements of a key that is arriving may be ahead of its header.
  if (ownership.receives(prefix)) return false;
  const parts = elementPrefixLength(prefix) === prefix.length ? parseElementKey(prefix) : undefined;
  const upper = prefixEnd(prefix);
  if (parts === undefined || upper === undefined) return false;
  if (evaluator.longWrites.mayBeStaged(owningVersion(parts.version))) return false;
  const header = ownership.hides(prefix) ? null : session.header(parts.db, parts.userKey);
  if (header === notReady) return notReady;
  if (header !== null && hasElementRows(header)) {
    if (versionBytes(header.versionMs, header.versionCounter) === owningVersion(parts.version)) return false;
  }
  const labels = session.get(prefix + LABELS_SUB_KEY);
  if (labels === notReady) return notReady;
  if (labels !== null) for (const key of labelKeys(prefix, labels)) session.delete(key);
  session.deleteGarbage(prefix, upper);
  session.delete(collectionTombstoneKey(prefix));
  evaluator.orphanSequence = evaluator.overlay.open.sequence;
  return true;
}
