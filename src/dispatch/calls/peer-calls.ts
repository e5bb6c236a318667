// The one way to call a service of another node. A node that is paused or cut off breaks no connection for long, so calls have limits.
import type { Scheduler } from "../../base/index";
import type { Site } from "../../kv/index";
import type { ClientName, ForwardingTransport } from "../forwarding";
import { plainRequest } from "../forwarding";
import type { LeaderChanges } from "../leader-changes";
import type { PeerService } from "./service";

/** `notRun` is certain. After `unknown`, the call may have run. */
export type Reached<Out> = { readonly output: Out } | "notRun" | "unknown";

export interface CallLimits {
  readonly timeoutMs?: number | undefined;
  /** The call is given up when the called node no longer leads this group. */
  readonly whileLeading?: Site;
}

export interface PeerCall<In, Out> extends CallLimits {
  readonly service: PeerService<In, Out>;
  readonly input: In;
  /** Runs the call without encoding it, if it is for this node. */
  readonly here?: (input: In) => Promise<Out | undefined>;
}

export class PeerCalls {
  /** Numbers the streams that this process opens. */
  lastStream = 0;

  constructor(
    readonly self: ClientName,
    private readonly transport: Pick<ForwardingTransport, "request">,
    readonly changes: LeaderChanges,
  ) {}

  get scheduler(): Scheduler {
    return this.changes.scheduler;
  }

  /** `done` is called once, on a later turn. */
  send<In, Out>(
    node: number,
    call: Omit<PeerCall<In, Out>, "here">,
    done: (reached: Reached<Out>) => void,
  ): void {
    const { name, codec } = call.service;
    const end = this.limited(node, call, done);
    this.transport.request(node, plainRequest(this.self, codec.encodeInput(call.input), name), (answer) => {
      if (answer.kind === "answered" && answer.replies > 0) end({ output: codec.decodeOutput(answer.reply) });
      else end(answer.kind === "unknown" ? "unknown" : "notRun");
    });
  }

  /** Node 0 stands for a leader that is not known. */
  ask<In, Out>(node: number, call: PeerCall<In, Out>): Promise<Reached<Out>> {
    return new Promise((resolve, reject) => {
      if (node === 0) return resolve("notRun");
      if (node !== this.self.node || call.here === undefined) return this.send(node, call, resolve);
      const end = this.limited<Out>(node, call, resolve);
      call.here(call.input).then((output) => end(output === undefined ? "notRun" : { output }), reject);
    });
  }

  private limited<Out>(
    node: number,
    { timeoutMs, whileLeading }: CallLimits,
    done: (reached: Reached<Out>) => void,
  ): typeof done {
    let hasEnded = false;
    const end: typeof done = (reached) => {
      if (hasEnded) return;
      hasEnded = true;
      cancelTimeout?.();
      unwatch?.();
      done(reached);
    };
    const cancelTimeout =
      timeoutMs === undefined ? undefined : this.scheduler.after(timeoutMs, () => end("unknown"));
    const unwatch =
      whileLeading &&
      this.changes.whenDeposed(
        () => whileLeading.leader !== node,
        () => end("unknown"),
      );
    return end;
  }
}
