// The JavaScript thread's orders to the watchdog's thread. That thread loads this file, so it imports nothing.

/** How to send signs. Each of these messages replaces the one before. */
export interface SignRoutes {
  /** The connected nodes, at "host:port". */
  readonly targets: readonly {
    readonly address: string;
    readonly headers: Readonly<Record<string, string>>;
  }[];
  readonly tls: Readonly<Record<"servername" | "cert" | "key" | "ca", string>> | undefined;
}

/** A monotonic clock that all threads share. */
export function nowMs(): bigint {
  return process.hrtime.bigint() / 1_000_000n;
}
