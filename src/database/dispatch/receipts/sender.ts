// The receipts of one group for one process of another node.
//
// Each batch adds one row. A row whose requests are all resolved is overwritten by the next one, so a busy sender needs only a few keys
// and hardly any deletions.
import { RingQueue } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import type { RowWriter } from "../../kv/index";
import { RECEIPT_HEAD_BYTES, encodeReceipts, receiptsKey } from "./receipt-rows";
import type { Receipt } from "./receipt-rows";

/** A batch with more bytes of receipts gets further rows. */
const ROW_BYTES = 1024 * 1024;

class Row {
  key: ByteString = "";
  readonly receipts: Receipt[] = [];
  lastId = 0;
  bytes = 0;

  add(receipt: Receipt): void {
    this.receipts.push(receipt);
    this.lastId = Math.max(this.lastId, receipt.id);
    this.bytes += RECEIPT_HEAD_BYTES + receipt.reply.length;
  }
}

export class Sender {
  /** No request may run whose pipeline reaches back to this id or before. Only the leader of the request's term needs to know. */
  fence = 0;
  /** The sender knows the outcomes of all requests up to this id. */
  resolved = 0;
  /** The size of the logged rows. */
  bytes = 0;
  /** Oldest first. */
  private readonly logged = new RingQueue<Row>();
  /** The rows for the open batch. */
  private readonly open: Row[] = [];
  private nextNumber = 0;

  constructor(
    readonly node: number,
    readonly processNumber: number,
    /** When the sender was last heard; monotonic. */
    public heardMs: number,
  ) {}

  get hasOpenRows(): boolean {
    return this.open.length > 0;
  }

  /** Takes a row that an earlier leader has logged. */
  restore(key: ByteString, number: number, receipts: readonly Receipt[]): void {
    const row = new Row();
    row.key = key;
    for (const receipt of receipts) row.add(receipt);
    this.logged.push(row);
    this.bytes += row.bytes;
    this.nextNumber = Math.max(this.nextNumber, number + 1);
  }

  add(receipt: Receipt): void {
    let row = this.open.at(-1);
    if (row === undefined || row.bytes >= ROW_BYTES) {
      row = new Row();
      this.open.push(row);
    }
    row.add(receipt);
  }

  /** Writes the open rows into a batch that is about to be sealed, and deletes rows that are no longer needed. */
  write(batch: RowWriter): void {
    for (const row of this.open.splice(0)) {
      row.key = this.takeResolved() ?? this.newKey();
      batch.put(row.key, encodeReceipts(row.receipts, row.bytes));
      this.logged.push(row);
      this.bytes += row.bytes;
    }
    for (let key = this.takeResolved(); key !== undefined; key = this.takeResolved()) batch.delete(key);
  }

  /** Deletes the oldest rows until at most `bytes` are left. Returns the highest id in them. */
  forget(batch: Pick<RowWriter, "delete">, bytes: number): number {
    let floor = 0;
    while (this.bytes > bytes) {
      const row = this.takeOldest();
      batch.delete(row.key);
      floor = Math.max(floor, row.lastId);
    }
    return floor;
  }

  /** The receipts of a request, in the order of its commands. */
  receiptsOf(id: number): Receipt[] {
    const rows = [
      ...Array.from({ length: this.logged.length }, (_, at) => this.logged.at(at)!),
      ...this.open,
    ];
    return rows
      .flatMap(({ lastId, receipts }) => (lastId < id ? [] : receipts.filter((each) => each.id === id)))
      .sort((one, other) => one.position - other.position);
  }

  private newKey(): ByteString {
    const number = this.nextNumber;
    this.nextNumber = (number + 1) >>> 0;
    return receiptsKey(this.node, this.processNumber, number);
  }

  private takeResolved(): ByteString | undefined {
    const lastId = this.logged.peek()?.lastId ?? Infinity;
    return lastId <= this.resolved ? this.takeOldest().key : undefined;
  }

  private takeOldest(): Row {
    const row = this.logged.shift()!;
    this.bytes -= row.bytes;
    return row;
  }
}
