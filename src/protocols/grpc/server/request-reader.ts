// Cuts the bytes of a call into requests. Each is a flag (0: not compressed), its length as u32, and its bytes.
import { getU32 } from "../../../base/primitives/index";
import type { Call } from "./method";

export const PREFIX_BYTES = 5;

export class RequestReader {
  /** The beginning of an incomplete prefix. */
  private prefix: Buffer | undefined;
  /** An incomplete request has a buffer of its full length. So many small chunks cost no more than one. */
  private partial: Buffer | undefined;
  private filledBytes = 0;

  constructor(
    private readonly call: Pick<Call, "fail" | "mayKeep">,
    private readonly maxBytes: number,
    /** Returns false to stop reading. */
    private readonly received: (request: Buffer) => boolean,
  ) {}

  get isInsideRequest(): boolean {
    return this.prefix !== undefined || this.partial !== undefined;
  }

  /** Frees an incomplete request. */
  clear(): void {
    this.prefix = undefined;
    this.partial = undefined;
  }

  take(chunk: Buffer): void {
    const bytes = this.prefix === undefined ? chunk : Buffer.concat([this.prefix, chunk]);
    this.prefix = undefined;
    let at = 0;
    if (this.partial !== undefined) {
      const request = this.partial;
      at = bytes.copy(request, this.filledBytes);
      this.filledBytes += at;
      if (this.filledBytes < request.length) return;
      this.partial = undefined;
      if (!this.received(request)) return;
    }
    while (bytes.length - at >= PREFIX_BYTES) {
      const length = getU32(bytes, at + 1);
      if (!this.admits(bytes[at]!, length)) return;
      const start = at + PREFIX_BYTES;
      at = start + length;
      if (at > bytes.length) {
        this.partial = Buffer.allocUnsafe(length);
        this.filledBytes = bytes.copy(this.partial, 0, start);
        return;
      }
      if (!this.received(bytes.subarray(start, at))) return;
    }
    if (at < bytes.length) this.prefix = bytes.subarray(at);
  }

  private admits(flag: number, length: number): boolean {
    const { call, maxBytes } = this;
    if (flag === 1) call.fail("UNIMPLEMENTED", "Compressed requests are not supported.");
    else if (flag !== 0) call.fail("INVALID_ARGUMENT", "The request does not begin with the prefix of gRPC.");
    else if (length > maxBytes) {
      call.fail("RESOURCE_EXHAUSTED", `The request has ${length} bytes. The limit is ${maxBytes}.`);
    } else if (!call.mayKeep(length)) {
      call.fail("RESOURCE_EXHAUSTED", "The server holds too many large requests and answers. Try again.");
    } else return true;
    return false;
  }
}
