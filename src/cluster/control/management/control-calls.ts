// Calls from a node's manager to another node, over the connections that forward commands. A call is format u8 (1) ‖ JSON, and so is its answer.
import { jsonCodec } from "../../../database/dispatch/index";
import type { CallHandler, LeaderWaits, Reached } from "../../../database/dispatch/index";
import type { Refused } from "../administration/refusals";
import type { Site } from "../../../database/kv/index";
import type { ClusterScope } from "../cluster-scope";
import type { Handlers } from "./control-handlers";

export type InputOf<Name extends keyof Handlers> = Parameters<Handlers[Name]>[0];
export type OutputOf<Name extends keyof Handlers> = Awaited<ReturnType<Handlers[Name]>>;

interface Envelope {
  readonly name: string;
  readonly input: unknown;
  /** The receiver must lead this group. 0 if any node will do. */
  readonly group: number;
}

export const CONTROL_SERVICE = { name: "control", codec: jsonCodec<Envelope, Returned>() };

type Returned = { readonly output: unknown };

export class ControlCalls {
  isStopped = false;

  constructor(
    private readonly options: ClusterScope & { readonly leaderWaits: LeaderWaits },
    private readonly handlers: Readonly<Record<string, (input: never) => unknown>>,
  ) {}

  /** With a group, the node runs the call only if it leads that group. */
  async ask<Name extends keyof Handlers>(
    node: number,
    name: Name,
    input: InputOf<Name>,
    timeoutMs: number,
    group = 0,
  ): Promise<Reached<OutputOf<Name>>> {
    const call = { service: CONTROL_SERVICE, input: { name, input, group }, timeoutMs, here: this.run };
    const reached = await this.options.calls.ask(node, call);
    return (typeof reached === "string" ? reached : reached.output) as Reached<OutputOf<Name>>;
  }

  /** Waits for a leader as clients do. */
  async askLeader<Name extends keyof Handlers>(
    group: number,
    name: Name,
    input: InputOf<Name>,
    timeoutMs: number,
  ): Promise<Reached<OutputOf<Name>>> {
    for (;;) {
      const site = this.siteOf(group);
      if (site === undefined || this.isStopped) return "notRun";
      const reached = await this.ask(site.leader, name, input, timeoutMs, group);
      const wait = reached === "notRun" ? this.options.leaderWaits.of(site) : undefined;
      if (wait === undefined) return reached;
      await new Promise(wait);
    }
  }

  readonly serve: CallHandler<Envelope, Returned> = (envelope, answer) =>
    void this.run(envelope).then(answer);

  siteOf(group: number): Site | undefined {
    return this.options.sites.find((site) => site.group === group);
  }

  private readonly run = async ({ name, input, group }: Envelope): Promise<Returned | undefined> => {
    const leads = group === 0 || this.siteOf(group)?.evaluator?.available === true;
    if (this.isStopped || !leads || !Object.hasOwn(this.handlers, name)) return undefined;
    const output = await this.handlers[name]!(input as never);
    // A node that has just begun or ceased to lead may still refuse.
    const { answer = output } = output as { readonly answer?: unknown };
    const { refusal } = answer as Partial<Refused>;
    return refusal?.code === "NO_LEADER" || refusal?.code === "NOT_LEADER" ? undefined : { output };
  };
}
