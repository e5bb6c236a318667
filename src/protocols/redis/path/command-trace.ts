// A node with a tracer follows one command of a client at a time. Its span begins here, and ends when its reply may leave:
//
//   SET ├──────────────────────────────────────┤
//         ├─ wait for lock ─┤ ├─── commit ─────┤
import type { Span, Tracer } from "../../../base/primitives/index";
import { traceCommit } from "../../../database/kv/index";
import type { Client } from "./client";
import type { CommandTrace } from "./client-state";

const FACTS = { "db.system.name": "redis" } as const;

/** Call this before the command in `args` is taken. */
export function traceCommand(client: Client, tracer: Tracer): void {
  client.trace?.check();
  if (client.origin.beginsTraces !== true) {
    if (tracer.active !== undefined) client.trace = new AwaitedReply(client, tracer.active, false);
  } else if (tracer.samples() && client.trace === undefined && !client.mustAuthenticate) {
    const name = client.server.table.resolve(client.args)?.name.toUpperCase().replace("|", " ");
    client.trace = new AwaitedReply(client, tracer.begin(name ?? "unknown command", FACTS), true);
  }
}

class AwaitedReply implements CommandTrace {
  /** Replies keep the order of their commands, also if those run again. */
  private readonly number: number;

  constructor(
    private readonly client: Client,
    readonly span: Span,
    private readonly ownsSpan: boolean,
  ) {
    this.number = client.replies.answeredCount + client.forwardedCount + 1;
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
