// A view of a group of which this node has no replica. The group's leader pins it, and answers each read (view-service.ts).
//
// If a read gets no answer, the view has failed. It then answers as if it were empty, and its user must drop the result.
import type { ByteString } from "../../../base/primitives/index";
import { PeerStream } from "../../../database/dispatch/index";
import type { PeerCalls, StreamPart } from "../../../database/dispatch/index";
import type { ReadView, ScanLimits, Site, SlotRange } from "../../../database/kv/index";
import { KeySet } from "../../../database/routing/index";
import type { ScanPage, SlotSample } from "../../../storage/engine/index";
import type { ReadPoint, TimeUse } from "./read-points";
import { VIEW_EXPIRY_MS, VIEW_SERVICE } from "./view-messages";
import type { ViewAnswer, ViewAnswers, ViewRequest } from "./view-messages";

/** A node that is paused or cut off breaks no connection for long. So a view fails if `keep` has no answer until the next one is due. */
const KEEP_MS = VIEW_EXPIRY_MS / 5;

type Request<Kind> = Omit<Extract<ViewRequest, { kind: Kind }>, "view"> & { readonly kind: Kind };

export class RemoteView implements ReadView {
  nowMs = 0;
  databases: readonly number[] = [];
  owned: KeySet | undefined;
  private readonly stream: PeerStream<ViewRequest, ViewAnswer>;
  private cancelKeeping: (() => void) | undefined;

  constructor(
    private readonly site: Site,
    private readonly calls: PeerCalls,
  ) {
    this.stream = new PeerStream(calls, VIEW_SERVICE, site.leader);
  }

  get hasFailed(): boolean {
    return this.stream.hasFailed;
  }

  /** Without a point, the view has failed. It must be released in any case. */
  open(time: TimeUse, done: (point: ReadPoint | undefined) => void): void {
    this.ask({ kind: "open", group: this.site.group, time }, [], (answer) => {
      if (answer !== undefined) {
        const { point, databases, owned } = answer.head;
        Object.assign(this, { nowMs: point.nowMs, databases, owned: owned && KeySet.from(owned) });
      }
      done(answer?.head.point);
    });
    this.keepLater();
  }

  scan(lower: ByteString, upper: ByteString, limits: ScanLimits, done: (page: ScanPage) => void): void {
    this.ask({ kind: "scan", limits }, [lower, upper], (answer) => {
      const { head = { done: true }, strings = [] } = answer ?? {};
      const half = strings.length / 2;
      done({ keys: strings.slice(0, half), values: strings.slice(half), done: head.done });
    });
  }

  rows(keys: readonly ByteString[], done: (values: readonly (ByteString | null)[]) => void): void {
    this.ask({ kind: "rows" }, keys, (answer) => {
      const absent = new Set(answer?.head);
      done(keys.map((_, at) => (absent.has(at) ? null : (answer?.strings[at] ?? null))));
    });
  }

  count(logical: number, which: "live" | "lasting", done: (count: number) => void): void {
    this.ask({ kind: "count", logical, which }, [], (answer) => done(answer?.head ?? 0));
  }

  sampleSlots(range: SlotRange, done: (samples: readonly SlotSample[]) => void): void {
    this.ask({ kind: "sample", range }, [], (answer) => done(answer?.head ?? []));
  }

  cancel(): void {
    this.cancelKeeping?.();
    this.stream.cancel();
  }

  release(): void {
    this.cancelKeeping?.();
    this.stream.close({ view: this.stream.number, kind: "close" });
  }

  private keepLater(): void {
    this.cancelKeeping = this.calls.scheduler.after(KEEP_MS, () => {
      if (this.hasFailed) return;
      this.ask({ kind: "keep" }, [], () => undefined);
      this.keepLater();
    });
  }

  private ask<Kind extends keyof ViewAnswers>(
    request: Request<Kind>,
    strings: readonly ByteString[],
    done: (answer: StreamPart<ViewAnswers[Kind]> | undefined) => void,
  ): void {
    const head = { view: this.stream.number, ...request } as ViewRequest;
    const timeoutMs = head.kind === "open" || head.kind === "keep" ? KEEP_MS : undefined;
    // The kind of the request decides that of the answer.
    this.stream.pull({ head, strings }, { timeoutMs }, done as (answer: unknown) => void);
  }
}
