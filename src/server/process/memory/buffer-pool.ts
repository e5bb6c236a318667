// Node.js cuts short buffers from a shared block, and one that lives on keeps the whole block. With the usual 64 KiB, a thousand clients that
// waited in BLPOP or MULTI took 55 MB, which no limit counted.

const BLOCK_BYTES = 8 * 1024;

export function shrinkBufferPool(): void {
  Buffer.poolSize = BLOCK_BYTES;
}
