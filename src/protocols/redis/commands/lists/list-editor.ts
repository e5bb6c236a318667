// Changes a list within one evaluation. Nothing is written before `save`.
import type { ByteString } from "../../../../base/primitives/index";
import { notReady } from "../../../../database/kv/index";
import type { NotReady, Session, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { TreeBuilder } from "../collections/counted-tree/tree-builder";
import { LEAF_MAX_BYTES, TreeEditor } from "../collections/counted-tree/tree-editor";
import { NotificationClass, notify } from "../key-events";
import { opener } from "../lookup";
import { elementsLater, elementsOf } from "../strings/string-values";
import type { ListEnd } from "./list-end";
import { EMPTY_RUN } from "./list-ends";
import { partsOf } from "./list-view";
import { SequenceEditor } from "./sequence-editor";

export class ListEditor extends SequenceEditor {
  constructor(
    private readonly session: Session,
    readonly database: number,
    readonly key: ByteString,
    /** null if the key does not exist yet. */
    private readonly header: ValueHeader | null,
  ) {
    const prefix = elementsLater(database, key, header);
    super(
      header?.length ?? 0,
      partsOf(header, (root) => new TreeEditor(session, prefix(), root, false)),
    );
  }

  get exists(): boolean {
    return this.header !== null;
  }

  /** Removes the elements from index `from` up to, but not including, `to`. */
  override *removeRange(from: number, to: number): Steps {
    // If nothing is left, `save` deletes the key, and no element has to be read.
    if (to - from === this.length) this.length = 0;
    else yield* super.removeRange(from, to);
  }

  /** An end that fills most of a leaf becomes one. Its neighbour need not be read then. */
  protected override moveToTree(end: ListEnd): void | NotReady {
    const run = this.runAt(end);
    if (run.packed.length * 4 < LEAF_MAX_BYTES * 3) return super.moveToTree(end);
    if (this.tree.addLeaf(end === "left" ? "first" : "last", run) === notReady) return notReady;
    this.setRun(end, EMPTY_RUN);
  }

  /** Writes the changes, or deletes the key if no element is left. */
  save(): void {
    const { session, database, key, header, length } = this;
    if (length === 0) {
      if (header !== null) session.removeHeader(database, key, header);
      return;
    }
    const { versionMs, versionCounter } = header ?? session.newVersion();

    const build = (): TreeBuilder =>
      new TreeBuilder(session, elementsOf(database, key, { versionMs, versionCounter }), false);
    const { encoding, rest, decoded } = this.whereAfter(build);
    const saved = {
      type: ValueType.list,
      encoding,
      expiryMs: header?.expiryMs ?? 0,
      versionMs,
      versionCounter,
      length,
      rest,
      decoded,
    };
    session.putHeader(database, key, saved);
  }
}

export const openList = opener(ValueType.list, ListEditor);

/** Saves a list from which elements were removed, and publishes the events. */
export function saveShortened(context: DataContext, list: ListEditor, event: string): void {
  list.save();
  notify(context, NotificationClass.list, event, list.key);
  if (list.length === 0) notify(context, NotificationClass.generic, "del", list.key);
}
