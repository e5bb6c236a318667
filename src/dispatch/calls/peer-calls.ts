// The one way to call a service of another node. A node that is paused or cut off breaks no connection for long, so calls have limits.
import type { Scheduler } from "../../base/index";
import type { Site } from "../../kv/index";
import type { ClientName, ForwardingTransport } from "../forwarding";
import { plainRequest } from "../forwarding";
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

const LEADER_POLL_MS = 200;

export class PeerCalls {
  /** Numbers the streams that this process opens. */
  lastStream = 0;

  constructor(
    readonly self: ClientName,
    private readonly transport: Pick<ForwardingTransport, "request">,
    readonly scheduler: Scheduler,
  ) {}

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
    let cancelPoll: (() => void) | undefined;
    const end: typeof done = (reached) => {
      if (hasEnded) return;
      hasEnded = true;
      cancelTimeout?.();
      cancelPoll?.();
      done(reached);
    };
    const pollLater = (site: Site): void => {
      cancelPoll = this.scheduler.after(LEADER_POLL_MS, () =>
        site.leader === node ? pollLater(site) : end("unknown"),
      );
    };
    const cancelTimeout =
      timeoutMs === undefined ? undefined : this.scheduler.after(timeoutMs, () => end("unknown"));
    if (whileLeading !== undefined) pollLater(whileLeading);
    return end;
  }
}
