// Pins views of the groups that this node leads for nodes without a replica, and reads them on their behalf (remote-view.ts).
//
// A view shows committed data, so it outlives this node's leadership. It ends when its reader closes it, when the reader has been silent
// for `VIEW_EXPIRY_MS`, and when this node drops the replica.
import type { ByteString, Scheduler } from "../../../base/primitives/index";
import type { CallHandler, StreamPart } from "../../../database/dispatch/index";
import { OpenStreams } from "../../../database/dispatch/index";
import { NO_CLIENT, OwnedView } from "../../../database/kv/index";
import type { Evaluator, Placement, ReadView, Site } from "../../../database/kv/index";
import { pointsHere } from "./read-points";
import { VIEW_EXPIRY_MS } from "./view-messages";
import type { ViewAnswer, ViewRead, ViewRequest } from "./view-messages";

/** Beyond this, a view is refused. Its reader tries again, as if the group had no leader. */
const MAX_VIEWS = 10_000;

type Answer = (head: ViewAnswer | null, strings?: readonly ByteString[]) => void;

interface OpenView {
  readonly site: Site;
  readonly evaluator: Evaluator;
  /** undefined while it waits for its read point. */
  view: ReadView | undefined;
  /** Reads under way. The snapshot is released after the last one. */
  reads: number;
  isClosed: boolean;
}

export class ViewService {
  readonly views: OpenStreams<OpenView>;
  private isStopped = false;

  constructor(
    private readonly placement: Placement,
    private readonly scheduler: Scheduler,
  ) {
    this.views = new OpenStreams(scheduler, VIEW_EXPIRY_MS, (open) => {
      open.isClosed = true;
      if (open.reads === 0) open.view?.release();
      else open.view?.cancel();
    });
  }

  readonly serve: CallHandler<StreamPart<ViewRequest>, StreamPart<ViewAnswer | null>> = (
    { head, strings },
    done,
    caller,
  ) => {
    const name = this.views.nameOf(caller, head.view);
    const answer: Answer = (head, strings = []) => done({ head, strings });
    if (head.kind === "open") return this.open(name, head, answer);
    const open = this.views.get(name);
    if (head.kind === "close" || open?.site.evaluator !== open?.evaluator) this.views.close(name);
    if (open?.view === undefined || open.isClosed) return answer(null);
    this.views.keep(name, open);
    open.reads++;
    read(open.view, head, strings, (...parts) => {
      if (--open.reads === 0 && open.isClosed) open.view?.release();
      // A count that was cancelled has a wrong result.
      if (open.isClosed || open.site.evaluator !== open.evaluator) answer(null);
      else answer(...parts);
    });
  };

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
    this.views.closeAll();
  }

  private open(name: string, { group, time }: Extract<ViewRequest, { kind: "open" }>, answer: Answer): void {
    const site = this.placement.all.find((each) => each.group === group);
    const evaluator = site?.evaluator;
    const isFull = this.views.size >= MAX_VIEWS;
    if (site === undefined || evaluator === undefined || isFull || this.isStopped || this.views.get(name))
      return answer(null);
    const open: OpenView = {
      site,
      evaluator,
      view: undefined,
      reads: 0,
      isClosed: false,
    };
    this.views.keep(name, open);
    pointsHere(NO_CLIENT, [site], time, ([point]) => {
      if (point === undefined || open.isClosed || site.evaluator !== evaluator) {
        this.views.close(name);
        return answer(null);
      }
      // The entry is committed, so it is applied within a moment, unless the replica is dropped.
      const cancelTimeout = this.scheduler.after(VIEW_EXPIRY_MS, () => {
        endWait();
        answer(null);
      });
      const endWait = evaluator.views.whenApplied(point.index, () => {
        cancelTimeout();
        if (open.isClosed) return answer(null);
        open.view = new OwnedView(evaluator.views.pinApplied(point.nowMs));
        const { databases, owned } = open.view;
        answer({ point, databases, owned });
      });
    });
  }
}

function read(view: ReadView, request: ViewRead, strings: readonly ByteString[], answer: Answer): void {
  switch (request.kind) {
    case "scan":
      return view.scan(strings[0]!, strings[1]!, request.limits, ({ keys, values, done }) =>
        answer({ done }, [...keys, ...values]),
      );
    case "rows":
      return view.rows(strings, (values) =>
        answer(
          values.flatMap((value, at) => (value === null ? [at] : [])),
          values.map((value) => value ?? ""),
        ),
      );
    case "count":
      return view.count(request.logical, request.which, answer);
    case "sample":
      return view.sampleSlots(request.range, answer);
    default:
      return answer(true);
  }
}
