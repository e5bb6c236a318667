// Commands that talk to a running cluster through the gRPC port or the admin port of any node, such as `basalt raft`.
import { BasaltError } from "../base/primitives/index";
import type { ValuesOf, clientOptions, clusterOptions, jobOptions } from "../base/config/index";
import { ClusterCalls, EntranceClient } from "../tools/admin-client/index";
import { epilogueOf, subcommand } from "./subcommand";
import type { Actions, Described, Invocation, Outcome, Subcommand } from "./subcommand";

type Table = typeof clusterOptions | typeof clientOptions | typeof jobOptions;
type ClusterCall = Invocation<
  ValuesOf<typeof clusterOptions> & Partial<ValuesOf<typeof clientOptions & typeof jobOptions>>
>;

export interface ClusterSettings {
  /** For a call that names no other. */
  readonly timeoutMs?: number;
}

export interface ClusterCommand extends Described<Table>, ClusterSettings {
  /** Continues "The exit code is 1 if the command failed". */
  readonly failures?: string;
  /** Throws for switches that do not belong to the action. */
  readonly check?: (cluster: ClusterClient) => void;
  readonly actions: Actions<ClusterClient>;
}

export const JSON_SWITCH = { "--json": "print JSON instead of text" } as const;
const TIMEOUT_MS = 30_000;

export function clusterCommand(command: ClusterCommand): Subcommand {
  const actions = Object.entries(command.actions).map(([form, action]) => {
    const run = (call: ClusterCall, ...given: string[]): Promise<Outcome> =>
      withCluster(
        call,
        async (cluster) => {
          command.check?.(cluster);
          return action.run(cluster, ...given);
        },
        command,
      );
    return [form, { meaning: action.meaning, run }] as const;
  });
  return subcommand({
    ...command,
    epilogue: epilogueOf("clusterSecret", command.failures),
    actions: Object.fromEntries(actions),
  });
}

export async function withCluster(
  call: ClusterCall,
  use: (cluster: ClusterClient) => Promise<Outcome>,
  { timeoutMs = TIMEOUT_MS }: ClusterSettings = {},
): Promise<Outcome> {
  const admin = new EntranceClient(call.options);
  try {
    return await use(new ClusterClient(admin, call, timeoutMs));
  } finally {
    admin.close();
  }
}

/** A cluster, with the command that talks to it. */
export class ClusterClient extends ClusterCalls {
  readonly wantsJson: boolean;

  constructor(
    admin: EntranceClient,
    readonly call: ClusterCall,
    timeoutMs: number,
  ) {
    super(admin, timeoutMs);
    this.wantsJson = call.switches.has("--json");
  }

  /** An argument from 1 to `maximum`. `otherwise` continues "`TEXT` is". */
  numberOf(text: string, otherwise: string, maximum = 999_999_999): number {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= maximum) return Number(text);
    throw this.call.misuse(`\`${text}\` is ${otherwise}`);
  }

  /** Prints the answer as JSON, if the user has asked for it, or else the text. */
  show(answer: object, text: string): void {
    this.call.print(this.wantsJson ? `${JSON.stringify(answer, readable, 2)}\n` : text);
  }

  /** Prints a text that has no place in JSON. */
  readonly say = (text: string): void => {
    if (!this.wantsJson) this.call.print(text);
  };
}

/** Ordered keys appear as text in UTF-8. A node that does not answer has the reason in place of its answer. */
function readable(this: Record<string, unknown>, name: string, field: unknown): unknown {
  const raw = this[name];
  if (raw instanceof Uint8Array) return Buffer.from(raw).toString();
  return raw instanceof BasaltError ? { error: raw.message } : field;
}
