// The calls of `basalt restore`. Each goes to the leader of shard 1, and is repeated while leaders change.
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../base/primitives/index";
import type { BackupOperation, Chunk } from "../../cluster/control/index";
import type { AdminClient, RequestOf, ResponseOf } from "../admin-client/index";
import { RaftGroupClient } from "../admin-client/index";

/** A larger chunk is uploaded in pieces. A node takes one such chunk at a time. */
export const PIECE_BYTES = 4 * 1024 * 1024;
const TIMEOUT_MS = 60_000;
/** A shard reads all its rows for their sum. */
const SUM_TIMEOUT_MS = 24 * 3_600_000;
const RETRY_MS = 200;
const GIVE_UP_MS = 30_000;
const PASSING = [
  "ABORTED",
  "FAILED_PRECONDITION",
  "UNAVAILABLE",
  "DEADLINE_EXCEEDED",
  "CANCELLED",
  "NO_LEADER",
];

export class RestoreClient {
  private leader: string | undefined;
  /** Nodes that know the leader. The given one comes first. */
  private addresses: readonly string[];

  constructor(
    private readonly client: AdminClient,
    address: string,
  ) {
    this.addresses = [address];
  }

  /** Learns the other nodes, so that the restore survives the given one. */
  async connect(): Promise<void> {
    const members = await new RaftGroupClient(this.client, this.addresses[0]!, 1).configuration();
    this.addresses = [
      ...new Set([
        ...this.addresses,
        ...members.map(({ address }) => address).filter((address) => address !== ""),
      ]),
    ];
  }

  call<Name extends BackupOperation>(name: Name, request: RequestOf<Name>): ResponseOf<Name> {
    return this.repeat((leader) =>
      this.client.call(leader, name, request, name === "sumRows" ? SUM_TIMEOUT_MS : TIMEOUT_MS),
    );
  }

  async send<Name extends "loadRows" | "shareRows" | "finishRestore">(
    name: Name,
    request: RequestOf<Name>,
    chunk: Chunk,
  ): Promise<void> {
    const { operations } = chunk;
    const isUploaded = operations.length > PIECE_BYTES;
    await this.repeat(async (leader) => {
      for (let offset = 0; isUploaded && offset < operations.length; offset += PIECE_BYTES) {
        await this.client.call(
          leader,
          "uploadPiece",
          { offset, piece: operations.subarray(offset, offset + PIECE_BYTES) },
          TIMEOUT_MS,
        );
      }
      const sent = { ...chunk, isUploaded, ...(isUploaded && { operations: Buffer.alloc(0) }) };
      return this.client.call(leader, name, { ...request, chunk: sent }, TIMEOUT_MS);
    });
  }

  private async repeat<T>(call: (leader: string) => Promise<T>): Promise<T> {
    let failingSinceMs: number | undefined;
    for (let tries = 0; ; tries++) {
      try {
        this.leader ??= await new RaftGroupClient(
          this.client,
          this.addresses[tries % this.addresses.length]!,
          1,
        ).leader();
        return await call(this.leader);
      } catch (error) {
        failingSinceMs ??= Date.now();
        if (
          !(error instanceof BasaltError) ||
          !PASSING.includes(error.code) ||
          Date.now() - failingSinceMs > GIVE_UP_MS
        )
          throw error;
        this.leader = undefined;
        await sleep(RETRY_MS);
      }
    }
  }
}
