// Calls from a node's manager to another node, over the connections that forward commands. A call is format u8 (1) ‖ JSON, and so is its answer.
import type { Scheduler } from "../../base/index";
import { jsonCodec, plainRequest } from "../../dispatch/index";
import type { ForwardAnswer, ForwardedRequest, Forwarder, LeaderWaits } from "../../dispatch/index";
import type { RequestServer } from "../../dispatch/index";
import { lacksLeader } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Site } from "../../kv/index";

/** The name under which the calls are forwarded. */
export const CONTROL_SERVICE = "control";

/** `notRun` is certain. After `unknown`, the call may have run. */
export type Reached<Output> = { readonly output: Output } | "notRun" | "unknown";

export type ControlHandlers = Readonly<Record<string, (input: never) => unknown>>;
export type InputOf<H extends ControlHandlers, Name extends keyof H> = Parameters<H[Name]>[0];
export type OutputOf<H extends ControlHandlers, Name extends keyof H> = Awaited<ReturnType<H[Name]>>;

export interface ControlCallsOptions {
  readonly self: number;
  /** All groups of the cluster. */
  readonly sites: readonly Site[];
  readonly forwarder: () => Pick<Forwarder, "ask" | "clientOf">;
  readonly leaderWaits: LeaderWaits;
  readonly scheduler: Scheduler;
}

interface Envelope {
  readonly name: string;
  readonly input: unknown;
  /** The receiver must lead this group. 0 if any node will do. */
  readonly group: number;
}

const codec = jsonCodec<Envelope, { readonly output: unknown }>();

export class ControlCalls<H extends ControlHandlers> implements RequestServer {
  isStopped = false;

  constructor(
    private readonly options: ControlCallsOptions,
    private readonly handlers: H,
  ) {}

  /** With a group, the node runs the call only if it leads that group. */
  ask<Name extends keyof H & string>(
    node: number,
    name: Name,
    input: InputOf<H, Name>,
    timeoutMs: number,
    group = 0,
  ): Promise<Reached<OutputOf<H, Name>>> {
    const { self, scheduler } = this.options;
    return new Promise((resolve, reject) => {
      const cancel = scheduler.after(timeoutMs, () => resolve("unknown"));
      const end = (reached: Reached<unknown>): void => {
        cancel();
        resolve(reached as Reached<OutputOf<H, Name>>);
      };
      if (node === self) return void this.run({ name, input, group }).then(end, reject);
      const forwarder = this.options.forwarder();
      const message = codec.encodeInput({ name, input, group });
      forwarder.ask(node, plainRequest(forwarder.clientOf(0), message, CONTROL_SERVICE), (outcome) =>
        end(outcome.kind === "done" ? codec.decodeOutput(outcome.value.reply) : outcome.kind),
      );
    });
  }

  /** Waits for a leader as clients do. */
  async askLeader<Name extends keyof H & string>(
    group: number,
    name: Name,
    input: InputOf<H, Name>,
    timeoutMs: number,
  ): Promise<Reached<OutputOf<H, Name>>> {
    for (;;) {
      const site = this.siteOf(group);
      if (site === undefined || this.isStopped) return "notRun";
      const reached =
        site.leader === 0 ? "notRun" : await this.ask(site.leader, name, input, timeoutMs, group);
      const wait = reached === "notRun" ? this.options.leaderWaits.of(site) : undefined;
      if (wait === undefined) return reached;
      await new Promise(wait);
    }
  }

  serve({ command }: ForwardedRequest, done: (answer: ForwardAnswer) => void): void {
    void this.run(codec.decodeInput(command)).then((reached) => {
      if (reached === "notRun") done({ kind: "notSent" });
      else done({ kind: "answered", reply: codec.encodeOutput(reached), replies: 1, database: 0 });
    });
  }

  siteOf(group: number): Site | undefined {
    return this.options.sites.find((site) => site.group === group);
  }

  private async run({ name, input, group }: Envelope): Promise<{ readonly output: unknown } | "notRun"> {
    const leads = group === 0 || this.siteOf(group)?.evaluator?.available === true;
    if (this.isStopped || !leads || !Object.hasOwn(this.handlers, name)) return "notRun";
    const output = await this.handlers[name]!(input as never);
    // A node that has just begun or ceased to lead may still refuse.
    const { answer = output } = output as { readonly answer?: unknown };
    const { refusal } = answer as Partial<Refused>;
    return refusal !== undefined && lacksLeader(refusal) ? "notRun" : { output };
  }
}
