// Counts the memory that a result takes while it is sorted, so that a command can refuse to go on.
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { ERR_RESULTS_TOO_LARGE, resultTooLarge } from "../../errors";
import type { DataServer } from "../../table/data-context";

/** The memory that an element takes beside its member. */
const ELEMENT_BYTES = 100;
/** All results of a server together may have the size of this many. */
const RESULTS_AT_ONCE = 2;
/** A smaller share of the limit always passes, so large results cannot stop small ones. */
const SMALL_SHARE = 1 / 512;

export class ResultSize {
  bytes = 0;

  constructor(
    private readonly maxBytes: number,
    private readonly server: Pick<DataServer, "resultBytes"> = { resultBytes: 0 },
  ) {}

  /** Returns false if the result is too large. */
  add(member: ByteString): boolean {
    const { server, maxBytes } = this;
    this.bytes += member.length + ELEMENT_BYTES;
    server.resultBytes += member.length + ELEMENT_BYTES;
    if (this.bytes <= maxBytes * SMALL_SHARE) return true;
    return this.bytes <= maxBytes && server.resultBytes <= RESULTS_AT_ONCE * maxBytes;
  }

  /** For the reply, after `add` has returned false. */
  get error(): string {
    return this.bytes > this.maxBytes ? resultTooLarge(this.maxBytes) : ERR_RESULTS_TOO_LARGE;
  }
}

/** Runs steps whose result counts against the limit of the whole server, until they end. */
export function* withResultSize(server: DataServer, run: (size: ResultSize) => Steps): Steps {
  const size = new ResultSize(server.settings.maxResultBytes, server);
  try {
    yield* run(size);
  } finally {
    server.resultBytes -= size.bytes;
  }
}
