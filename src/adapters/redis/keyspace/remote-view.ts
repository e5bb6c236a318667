// A view of a group of which this node has no replica. The group's leader pins it, and answers each read (view-service.ts).
//
// If a read gets no answer, the view has failed. It then answers as if it were empty, and its user must drop the result.
import type { ByteString, Scheduler } from "../../../base/index";
import { plainRequest } from "../../../dispatch/index";
import type { Forwarder } from "../../../dispatch/index";
import type { ReadView, ScanLimits, Site, SlotRange } from "../../../kv/index";
import { KeySet } from "../../../routing/index";
import type { ScanPage, SlotSample } from "../../../storage/index";
import type { ReadPoint, TimeUse } from "./read-points";
import { VIEW_EXPIRY_MS, VIEW_SERVICE, decodeViewMessage, encodeViewMessage } from "./view-messages";
import type { ViewAnswers, ViewMessage, ViewRequest } from "./view-messages";

/** A node that is paused or cut off breaks no connection for long. So a view fails if `keep` has no answer until the next one is due. */
const KEEP_MS = VIEW_EXPIRY_MS / 5;

type Request<Kind> = Omit<Extract<ViewRequest, { kind: Kind }>, "view"> & { readonly kind: Kind };

export class RemoteView implements ReadView {
  hasFailed = false;
  nowMs = 0;
  databases: readonly number[] = [];
  owned: KeySet | undefined;
  private readonly node: number;
  /** Each ends a request without its answer. */
  private readonly unanswered = new Set<() => void>();
  private cancelKeeping: (() => void) | undefined;

  /** `number` names the view among those of this process. */
  constructor(
    private readonly site: Site,
    private readonly number: number,
    private readonly forwarder: Forwarder,
    private readonly scheduler: Scheduler,
  ) {
    this.node = site.leader;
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
    this.keepLater(() => this.databases.length > 0);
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

  callOff(): void {
    this.hasFailed = true;
    this.cancelKeeping?.();
    for (const end of [...this.unanswered]) end();
  }

  release(): void {
    this.cancelKeeping?.();
    this.send({ kind: "close" }, [], () => undefined);
  }

  private keepLater(wasAnswered: () => boolean): void {
    this.cancelKeeping = this.scheduler.after(KEEP_MS, () => {
      if (!wasAnswered()) return this.callOff();
      let isAnswered = false;
      this.ask({ kind: "keep" }, [], (answer) => (isAnswered = answer !== undefined));
      this.keepLater(() => isAnswered);
    });
  }

  /** `done` is called once, on a later turn or within `callOff`. */
  private ask<Kind extends keyof ViewAnswers>(
    request: Request<Kind>,
    strings: readonly ByteString[],
    done: (answer: ViewMessage<ViewAnswers[Kind]> | undefined) => void,
  ): void {
    const end = (reply?: Buffer): void => {
      if (!this.unanswered.delete(end)) return;
      const answer = reply && decodeViewMessage<ViewAnswers[Kind] | null>(reply);
      if (answer !== undefined && answer.head !== null)
        return done({ head: answer.head, strings: answer.strings });
      this.hasFailed = true;
      done(undefined);
    };
    this.unanswered.add(end);
    if (this.hasFailed) this.scheduler.after(0, () => end());
    else this.send(request, strings, end);
  }

  private send(request: object, strings: readonly ByteString[], done: (reply?: Buffer) => void): void {
    const { forwarder } = this;
    const message = encodeViewMessage({ view: this.number, ...request }, strings);
    forwarder.ask(this.node, plainRequest(forwarder.clientOf(0), message, VIEW_SERVICE), (outcome) =>
      done(outcome.kind === "done" ? outcome.value.reply : undefined),
    );
  }
}
