// A pool of buffers for replies. The server creates one pool per JavaScript thread and passes it to the ReplyWriters.
//
// Each block has one owner at a time: pool → ReplyWriter → receiver of `ReplyWriter.take` → pool. The receiver calls
// `release` when the socket has written the block, not earlier. Blocks above the largest size are not reused.
import { assert } from "../../base/primitives/index";
import type { ViewedBytes } from "../../base/primitives/index";

/** The smallest size fits most replies of one turn. A writer that needs more room moves to a larger block. */
const BLOCK_SIZES = [4 * 1024, 32 * 1024, 256 * 1024, 1280 * 1024] as const;
const UNPOOLED = BLOCK_SIZES.length;

export class OutputBlock implements ViewedBytes {
  readonly bytes: Buffer;
  readonly view: DataView;
  /** Bytes filled, from the start. */
  length = 0;
  /** Whether the block is in use. Only the pool may change this. */
  lent = true;

  constructor(
    size: number,
    /** The pool's list that the block returns to. Only the pool may use this. */
    readonly sizeClass: number,
  ) {
    this.bytes = Buffer.allocUnsafeSlow(size);
    this.view = new DataView(this.bytes.buffer);
  }

  /** The filled part of the block, for a socket. Valid until the block is released. */
  filled(): Buffer {
    return this.bytes.subarray(0, this.length);
  }
}

export class OutputBlockPool {
  /** Total size of the free blocks that the pool keeps. */
  retainedBytes = 0;
  /** Total size of the blocks in use. */
  lentBytes = 0;

  private readonly free: OutputBlock[][] = BLOCK_SIZES.map(() => []);

  constructor(private readonly maxRetainedBytes: number = 16 * 1024 * 1024) {}

  /** Returns an empty block with room for at least `minBytes`. */
  acquire(minBytes: number): OutputBlock {
    let sizeClass = 0;
    while (sizeClass < UNPOOLED && BLOCK_SIZES[sizeClass]! < minBytes) sizeClass++;
    const size = sizeClass === UNPOOLED ? minBytes : BLOCK_SIZES[sizeClass]!;
    this.lentBytes += size;
    const block = this.free[sizeClass]?.pop();
    if (block === undefined) return new OutputBlock(size, sizeClass);
    this.retainedBytes -= size;
    block.length = 0;
    block.lent = true;
    return block;
  }

  /** Returns a block to the pool. Its bytes may be overwritten at once. */
  release(block: OutputBlock): void {
    assert(block.lent, "an output block is released once");
    block.lent = false;
    const size = block.bytes.length;
    this.lentBytes -= size;
    const list = this.free[block.sizeClass];
    if (list === undefined || this.retainedBytes + size > this.maxRetainedBytes) return;
    this.retainedBytes += size;
    list.push(block);
  }
}
