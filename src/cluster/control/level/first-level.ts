// The level at which a cluster of several machines has first served clients. A default that would break these clients stays as it was.
//
// Each node notes the level when it migrates. The leader of group 1 then logs it for the nodes that join later.
import { HIGHEST_LEVEL, Layout } from "../../../base/primitives/index";
import type { Evaluator } from "../../../database/kv/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { GroupRow } from "../group-rows";

export const FIRST_LEVEL_ROW = new GroupRow(
  metaKey(MetaField.firstLevel),
  Layout.u32.format(1),
  "The first level of the cluster",
);
const NOTE = "first level";

export function noteFirstLevel(storage: Pick<Storage, "writeMetadata">, level: number): void {
  storage.writeMetadata(NOTE, FIRST_LEVEL_ROW.encode(level));
}

export class FirstLevel {
  /** Undefined once the row exists, and on a node that has not migrated. */
  private noted: number | undefined;

  constructor(private readonly storage: Pick<Storage, "get" | "readMetadata">) {
    const note = storage.readMetadata(NOTE);
    this.noted = note === undefined ? undefined : FIRST_LEVEL_ROW.decode(note);
  }

  get value(): number {
    return FIRST_LEVEL_ROW.read(this.storage) ?? this.noted ?? HIGHEST_LEVEL;
  }

  /** Call this from time to time, with the evaluator of group 1. */
  share(evaluator: Evaluator): void {
    if (this.noted === undefined || !evaluator.available) return;
    if (FIRST_LEVEL_ROW.read(this.storage) === undefined) void FIRST_LEVEL_ROW.write(evaluator, this.noted);
    else this.noted = undefined;
  }
}
