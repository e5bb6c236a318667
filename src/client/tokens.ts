// Logs in when a token is needed, and renews the token before it expires. All requests share one login.
import { BasaltError } from "./errors";
import { unlessAborted } from "./waiting";

export interface IssuedToken {
  readonly token: string;
  /** In seconds. */
  readonly expires_in: number;
}

interface HeldToken {
  readonly authorization: string;
  readonly expiresAtMs: number;
  renewAtMs: number;
}

/** Of a token's life. */
const RENEW_AFTER = 0.75;

export class Tokens {
  private held: HeldToken | undefined;
  private pending: Promise<string> | undefined;

  constructor(private readonly logIn: () => Promise<IssuedToken>) {}

  /** The value of the header `authorization`. */
  async get(signal: AbortSignal | undefined): Promise<string> {
    const { held } = this;
    const nowMs = Date.now();
    if (held === undefined || nowMs >= held.expiresAtMs) return unlessAborted(this.renew(), signal);
    if (nowMs >= held.renewAtMs) {
      // Nobody waits for an early renewal. If it fails, the next one begins halfway to the expiry, and the last one's error reaches a caller.
      held.renewAtMs = (nowMs + held.expiresAtMs) / 2;
      this.renew().catch(() => undefined);
    }
    return held.authorization;
  }

  /** A server has refused this token. */
  forget(authorization: string): void {
    if (this.held?.authorization === authorization) this.held = undefined;
  }

  private renew(): Promise<string> {
    this.pending ??= this.fetchToken().finally(() => {
      this.pending = undefined;
    });
    return this.pending;
  }

  private async fetchToken(): Promise<string> {
    const startMs = Date.now();
    try {
      const { token, expires_in } = await this.logIn();
      const [authorization, lifeMs] = [`Bearer ${token}`, expires_in * 1000];
      this.held = { authorization, expiresAtMs: startMs + lifeMs, renewAtMs: startMs + lifeMs * RENEW_AFTER };
      return authorization;
    } catch (error) {
      if (!(error instanceof BasaltError) || error.outcome === "notRun") throw error;
      // The caller asks about its own request, which was never sent.
      const { code, message, status } = error;
      throw new BasaltError(code, `The login has failed. ${message}`, {
        outcome: "notRun",
        status,
        cause: error,
      });
    }
  }
}
