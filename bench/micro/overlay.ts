// Measures the overlay: reads of rows that are not yet applied, and the cost of indexing when a read follows writes
// that did not read. One operation is one row written and read, or one read.
import { Batch } from "../../src/kv/batches/batch";
import { Overlay } from "../../src/kv/rows/overlay";
import { RowCache } from "../../src/kv/rows/row-cache";
import { elementPrefix, versionBytes } from "../../src/storage/index";
import { hashedSubKey } from "../../src/storage/keys";
import { stringHeader, userKey } from "./rows";
import { sink } from "./suite";
import type { MicroSuite, MicroTask } from "./suite";

const ROWS = 128;
const BATCH_BYTES = 64 * 1024;
const CACHE_BYTES = 64 * 1024 * 1024;

function newCache(): RowCache {
  const cache: RowCache = new RowCache(() => cache.age());
  cache.allowedBytes = CACHE_BYTES / 2;
  return cache;
}

/** An overlay that receives one batch after another. Each batch is applied as soon as it is sealed. */
class FedOverlay {
  private sequence = 1;
  readonly overlay = new Overlay(newCache(), new Batch(1, BATCH_BYTES));

  /** Seals the open batch, then commits and applies it. */
  next(): void {
    const { overlay } = this;
    overlay.sealed(new Batch(this.sequence + 1, BATCH_BYTES));
    overlay.committedSequence = this.sequence;
    overlay.applied(this.sequence++);
  }
}

function tasks(): MicroTask[] {
  const keys = Array.from({ length: ROWS }, (_, at) => userKey(at));
  const prefix = elementPrefix(0, "hash", versionBytes(1_700_000_000_000, 0));
  const elementKeys = keys.map((key) => prefix + hashedSubKey(key));
  const header = stringHeader("v".repeat(64));
  const value = "v".repeat(64);
  const writing = new FedOverlay();
  const blind = new FedOverlay();
  const elements = new FedOverlay();
  const reading = new FedOverlay();
  for (let at = 0; at < ROWS; at++) {
    reading.overlay.open.putHeader(0, keys[at]!, header);
    reading.overlay.open.put(elementKeys[at]!, value);
  }
  reading.overlay.header(0, keys[0]!, false);
  const read = (name: string, committed: boolean): MicroTask => ({
    name,
    operations: ROWS,
    run: () => {
      for (let at = 0; at < ROWS; at++) {
        if (reading.overlay.header(0, keys[at]!, committed) !== undefined) sink.sum++;
      }
    },
  });
  return [
    {
      name: "write a header and read it back",
      operations: ROWS,
      run: () => {
        for (let at = 0; at < ROWS; at++) {
          writing.overlay.open.putHeader(0, keys[at]!, header);
          if (writing.overlay.header(0, keys[at]!, false) !== undefined) sink.sum++;
        }
        writing.next();
      },
    },
    {
      name: "write headers only, then one read that indexes all",
      operations: ROWS,
      run: () => {
        for (let at = 0; at < ROWS; at++) blind.overlay.open.putHeader(0, keys[at]!, header);
        if (blind.overlay.header(0, keys[0]!, false) !== undefined) sink.sum++;
        blind.next();
      },
    },
    {
      name: "write an element and read it back",
      operations: ROWS,
      run: () => {
        for (let at = 0; at < ROWS; at++) {
          elements.overlay.open.put(elementKeys[at]!, value);
          if (elements.overlay.element(elementKeys[at]!, false) !== undefined) sink.sum++;
        }
        elements.next();
      },
    },
    read("read a header in the open batch, latest view", false),
    read("read a header in the open batch, committed view (which does not see it)", true),
    {
      name: "read an element in the open batch",
      operations: ROWS,
      run: () => {
        for (let at = 0; at < ROWS; at++) {
          if (reading.overlay.element(elementKeys[at]!, false) !== undefined) sink.sum++;
        }
      },
    },
    {
      name: "rows of one collection, in order",
      operations: ROWS,
      run: () => {
        sink.sum += reading.overlay.rowsIn(prefix, `${prefix}\xff`, false).length;
      },
    },
  ];
}

export const suite: MicroSuite = {
  name: "overlay",
  title: "Overlay, per row",
  prepare: () => ({ tasks: tasks() }),
};
