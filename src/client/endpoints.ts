// The addresses of one API, and the one place that decides whether a request is sent again.
//
// Requests go to one address until it fails. Then all of them turn to the next one.
import { BasaltError } from "./errors";
import { exchange } from "./exchange";
import type { Exchange, Fetch } from "./exchange";
import { pause } from "./waiting";

export interface Failover {
  readonly fetch: Fetch;
  readonly retryMs: number;
}

const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1000;

export class Endpoints {
  private readonly addresses: readonly string[];
  private current = 0;

  constructor(
    addresses: string | readonly string[],
    private readonly options: Failover,
  ) {
    this.addresses = [addresses].flat().map(baseUrlOf);
    if (this.addresses.length === 0) throw new TypeError("A list of addresses must not be empty.");
  }

  /** `isIdempotent`: running twice does no harm, so the request is also repeated after an unknown outcome. */
  async send(request: Exchange, isIdempotent: boolean): Promise<unknown> {
    const { addresses, options } = this;
    const endMs = performance.now() + options.retryMs;
    const first = this.current;
    let mayHaveRun: BasaltError | undefined;
    for (let tries = 1; ; tries++) {
      const at = (first + tries - 1) % addresses.length;
      try {
        return await exchange(options.fetch, addresses[at]!, request);
      } catch (error) {
        if (!(error instanceof BasaltError) || !blamesAddress(error)) throw error;
        if (this.current === at) this.current = (at + 1) % addresses.length;
        if (error.outcome === "unknown") mayHaveRun = error;
        const rounds = tries / addresses.length;
        const leftMs = endMs - performance.now();
        // A later refusal does not undo an earlier try that may have run.
        if ((mayHaveRun !== undefined && !isIdempotent) || (rounds >= 1 && leftMs <= 0))
          throw mayHaveRun ?? error;
        if (Number.isInteger(rounds)) await pause(Math.min(pauseMs(rounds), leftMs), request.signal);
      }
    }
  }
}

/** Another address, or a later try, may do better. */
function blamesAddress({ status }: BasaltError): boolean {
  return status === undefined || status === 502 || status === 503 || status === 504;
}

/** Random, so that many clients do not return at the same moment. */
function pauseMs(rounds: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** (rounds - 1), LONGEST_PAUSE_MS) * (0.5 + Math.random() / 2);
}

function baseUrlOf(address: string): string {
  const text = String(address).includes("://") ? address : `http://${address}`;
  const url = typeof address === "string" && URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && url.username + url.password !== "")
    throw new TypeError("An address must not hold credentials. Use the options username and password.");
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.search + url.hash !== "")
    throw new TypeError(
      `${JSON.stringify(address)} is no address. Write host:port, or a URL with http or https.`,
    );
  return url.origin + url.pathname.replace(/\/+$/, "");
}
