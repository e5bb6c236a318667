// The intake of a node with a tracer. Other nodes use the plain one, so their commands pay nothing for traces.
//
// A connection follows one command at a time. Its span begins here, and ends when its reply may leave:
//
//   SET ├──────────────────────────────────────┤
//         ├─ wait for lock ─┤ ├─── commit ─────┤
import type { Span, Tracer } from "../../../base/index";
import { traceCommit } from "../../../kv/index";
import type { CommandTrace } from "./client-state";
import { CommandIntake } from "./command-intake";
import type { IntakeClient } from "./command-intake";

const FACTS = { "db.system.name": "redis" } as const;

export class TracedIntake extends CommandIntake {
  constructor(
    private readonly traced: IntakeClient,
    private readonly tracer: Tracer,
  ) {
    super(traced);
  }

  override take(): void {
    const { traced: client, tracer } = this;
    client.trace?.check();
    if (client.isStandIn || client.isRequest) {
      // The command is a part of a request whose span has begun elsewhere.
      if (tracer.active !== undefined) client.trace = new AwaitedReply(client, tracer.active, false);
    } else if (tracer.samples() && client.trace === undefined && !client.mustAuthenticate) {
      const name = client.server.table.resolve(client.args)?.name.toUpperCase().replace("|", " ");
      client.trace = new AwaitedReply(client, tracer.begin(name ?? "unknown command", FACTS), true);
    }
    super.take();
  }
}

class AwaitedReply implements CommandTrace {
  /** Replies keep the order of their commands, also if those run again. */
  private readonly number: number;

  constructor(
    private readonly client: IntakeClient,
    readonly span: Span,
    private readonly ownsSpan: boolean,
  ) {
    this.number = client.replies.answeredCount + (client.execution.pipeline?.commandCount ?? 0) + 1;
  }

  check(): void {
    const { client } = this;
    if (client.replies.answeredCount < this.number && !client.isClosed) return;
    client.trace = undefined;
    if (client.replies.answeredCount < this.number) return this.end("the client has left");
    const awaited = client.replies.lastAwaited;
    if (awaited === undefined) this.end();
    else traceCommit(this.span, awaited, client.site.group, (failure) => this.end(failure));
  }

  private end(failure?: string): void {
    if (this.ownsSpan) this.span.end(failure);
  }
}
