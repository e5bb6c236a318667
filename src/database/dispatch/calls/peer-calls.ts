// The one way to another node for everything but the commands of clients: calls, which get an answer, and notices, which get none.
//
// A machine that is paused or cut off breaks no connection for seconds. Its groups elect new leaders sooner, so calls have limits.
import type { Scheduler } from "../../../base/primitives/index";
import type { Site } from "../../kv/index";
import type { ClientName } from "../forwarding";
import { plainRequest } from "../forwarding";
import type { LeaderChanges } from "../leader-changes";
import { noLinks } from "./peer-links";
import type { Notices, PeerLinks } from "./peer-links";
import { reachedBy } from "./service";
import type { FramedService, PeerService, Reached } from "./service";

export interface CallLimits {
  readonly timeoutMs?: number | undefined;
  /** The call is given up when another node than the called one leads this group. */
  readonly whileLeading?: Pick<Site, "leader"> | undefined;
}

export interface PeerCall<In, Out> extends CallLimits {
  readonly service: PeerService<In, Out> | FramedService<In, Out>;
  readonly input: In;
  /** Runs the call without encoding it, if it is for this node. */
  readonly here?: (input: In) => Promise<Out | undefined>;
}

export class PeerCalls implements Notices {
  /** Numbers the streams that this process opens. */
  lastStream = 0;

  constructor(
    readonly self: ClientName,
    readonly changes: LeaderChanges,
    /** A node sets them when its cluster is built, which needs its groups. */
    public links: PeerLinks = noLinks(changes.scheduler),
  ) {}

  get scheduler(): Scheduler {
    return this.changes.scheduler;
  }

  get connectedNodes(): readonly number[] {
    return this.links.connectedNodes;
  }

  readonly tell = (node: number, message: Buffer): boolean => this.links.tell(node, message);

  readonly broadcast = (message: Buffer): number => this.links.broadcast(message);

  /** `done` is called once, on a later turn. */
  send<In, Out>(
    node: number,
    call: Omit<PeerCall<In, Out>, "here">,
    done: (reached: Reached<Out>) => void,
  ): void {
    const { service, input } = call;
    const end = this.limited(node, call, done);
    if ("send" in service) return service.send(this.links, node, input, end);
    const { name, codec } = service;
    this.links.request(node, plainRequest(this.self, codec.encodeInput(input), name), (answer) =>
      end(reachedBy(answer, (reply) => codec.decodeOutput(reply))),
    );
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
    const unwatch = whileLeading && this.changes.whenReplaced(whileLeading, node, () => end("unknown"));
    return end;
  }
}
