// Knows when the certificates in use expire, and warns in the log. Health and the metrics read it here.
import type { Clock } from "../../base/primitives/index";
import { validityEndsOf } from "../../base/config/index";
import type { Logger, Metrics } from "../../base/observability/index";

export type CertificateState = "expiring" | "expired";

interface WatchedFile {
  /** The option that names the file, without dashes. */
  readonly option: string;
  readonly path: string | undefined;
  /** The contents in use, which a renewal replaces. */
  readonly pem: () => Buffer | undefined;
  /** The latest warning. */
  warned?: { readonly state: CertificateState; readonly atMs: number } | undefined;
}

const POLL_MS = 60_000;
const WARN_AGAIN_MS = 86_400_000;

export class CertificateExpiry {
  private readonly files: WatchedFile[] = [];
  private readonly ends = new WeakMap<Buffer, readonly number[]>();
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly warningSeconds: number,
    private readonly clock: Pick<Clock, "wallMs">,
    private readonly logger: Logger,
  ) {}

  /** Does nothing for an option that has no file, or is watched already. */
  watch(option: string, path: string | undefined, pem: WatchedFile["pem"]): void {
    if (pem() === undefined || this.files.some((file) => file.option === option)) return;
    this.files.push({ option, path, pem });
    this.timer ??= setInterval(() => this.warn(), POLL_MS).unref();
    this.warn();
  }

  stop(): void {
    clearInterval(this.timer);
  }

  /** The worst state of all files; undefined if all is well. */
  get state(): CertificateState | undefined {
    const states = this.files.map((file) => this.stateOf(file));
    return (["expired", "expiring"] as const).find((state) => states.includes(state));
  }

  addMetrics(metrics: Metrics): void {
    metrics.add("basalt_", {
      certificate_expiry_timestamp_seconds: [
        "When the first certificate in a file expires, by the option that names the file",
        () =>
          this.files.map((file) => [{ option: file.option }, Math.min(...this.endsOf(file)) / 1000] as const),
      ],
    });
  }

  /** Logs each file when its state changes, and then once a day. */
  warn(): void {
    const atMs = this.clock.wallMs();
    for (const file of this.files) {
      const [state, { option, warned }] = [this.stateOf(file), file];
      if (state === warned?.state && atMs - (warned?.atMs ?? atMs) < WARN_AGAIN_MS) continue;
      file.warned = state && { state, atMs };
      if (state === undefined) continue;
      const endMs = Math.min(...this.endsOf(file));
      this.logger[state === "expired" ? "error" : "warn"](
        { file: file.path, validUntil: new Date(endMs).toISOString() },
        `a certificate in the file of --${option} ${endMs <= atMs ? "has expired" : "expires soon"}: replace it`,
      );
    }
  }

  /** A chain needs all its certificates. A file of authorities works as long as one of them does. */
  private stateOf(file: WatchedFile): CertificateState | undefined {
    const [ends, nowMs] = [this.endsOf(file), this.clock.wallMs()];
    const firstMs = Math.min(...ends);
    if ((file.option.endsWith("-ca") ? Math.max(...ends) : firstMs) <= nowMs) return "expired";
    return firstMs - nowMs <= this.warningSeconds * 1000 ? "expiring" : undefined;
  }

  private endsOf({ option, pem }: WatchedFile): readonly number[] {
    const contents = pem()!;
    const ends = this.ends.get(contents) ?? validityEndsOf(`--${option}`, contents);
    this.ends.set(contents, ends);
    return ends;
  }
}
