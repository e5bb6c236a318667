// The calls of `basalt nodes` and `basalt balancer`, and the texts that both print.
import { BasaltError } from "../../base/index";
import type { BalancerStatus } from "../../cluster/index";
import type { AdminClient, AdminMethods } from "../admin-client";
import { RaftGroupClient } from "../raft/raft-group";

const TIMEOUT_MS = 15_000;
const FIRST_GROUP = 1;
const NAMED_SHARDS = 8;

type Request<Name extends keyof AdminMethods> = Partial<AdminMethods[Name]["request"]>;
type Response<Name extends keyof AdminMethods> = Promise<AdminMethods[Name]["response"]>;

export class BalancerClient {
  constructor(
    private readonly client: AdminClient,
    /** Any node of the cluster. */
    private readonly address: string,
    readonly switches: ReadonlySet<string>,
  ) {}

  async ask<Name extends keyof AdminMethods>(
    name: Name,
    request: Request<Name>,
    address = this.address,
  ): Response<Name> {
    try {
      return await this.client.call(address, name, request, TIMEOUT_MS);
    } catch (error) {
      if (!(error instanceof BasaltError) || error.code !== "UNIMPLEMENTED") throw error;
      const sentence = `An older release runs on the node at ${address}. Upgrade all nodes first.`;
      throw new BasaltError("FAILED_PRECONDITION", sentence, { cause: error });
    }
  }

  async askLeader<Name extends keyof AdminMethods>(name: Name, request: Request<Name>): Response<Name> {
    return this.ask(
      name,
      request,
      await new RaftGroupClient(this.client, this.address, FIRST_GROUP).leader(),
    );
  }

  /** The answer as JSON, if the user has asked for it, or else as text. */
  shown<Answer>(answer: Answer, text: (answer: Answer) => string): string {
    return this.switches.has("--json") ? `${JSON.stringify(answer, undefined, 2)}\n` : text(answer);
  }
}

export function obstacleLines(obstacles: BalancerStatus["obstacles"]): string {
  return obstacles
    .map(({ reason, shards }) => `  ${shards.length === 0 ? "" : `${shardsText(shards)}: `}${reason}\n`)
    .join("");
}

export function shardsText(shards: readonly number[]): string {
  const more = shards.length > NAMED_SHARDS ? ` and ${shards.length - NAMED_SHARDS} more` : "";
  return `${shards.length === 1 ? "shard" : "shards"} ${shards.slice(0, NAMED_SHARDS).join(", ")}${more}`;
}

/** "2026-03-01 14:05:09Z" */
export function timeText(atMs: number): string {
  return new Date(atMs).toISOString().replace("T", " ").replace(/\.\d+/, "");
}
