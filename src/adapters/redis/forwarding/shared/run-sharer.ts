// Decides whether a client's commands travel in the shared request, and gives them the same outcome as a stand-in would.
//
// A client needs a stand-in only while the leader must keep something for it:
//
// - keys that it watches, or its place among those who wait for data;
// - a command that waits there, for a lock, the disk or further turns;
// - a request that is not answered when the next one leaves;
// - its trace, its mark in the log, or rights that limit its scripts.
import { Level } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import type { User } from "../../../../access/index";
import type { ForwardOutcome } from "../../../../dispatch/index";
import type { Command } from "../../table/command";
import { Message, RECORD_HEAD_BYTES, recordEnd } from "./messages";
import type { Sharer } from "./shared-request";

/** A client that has needed a stand-in will probably need it again. So this many of its requests go there. */
export const STAND_IN_REQUESTS = 32;
/** A longer run would delay those of other clients, and gains little. */
export const MAX_RUN_BYTES = 20 * 1024;

export interface SharingClient {
  readonly database: number;
  readonly protocol: 2 | 3;
  readonly user: User;
  readonly author: ByteString | undefined;
  readonly trace?: unknown;
  standInRequests: number;
}

/** Leaders of level 5 decline all but single commands with one key. */
export function isSharedAt(level: number, command: Command): boolean {
  return level >= Level.sharedByGroups || (level >= Level.sharedRequests && command.hasOneKey);
}

/** Ask once for each request of a client that watches nothing, and has nothing under way. `areQueued`: the commands lie between MULTI and EXEC. */
export function mayShareRun(
  client: SharingClient,
  level: number,
  commands: readonly Command[],
  bytes: number,
  areQueued = false,
): boolean {
  if (client.standInRequests > 0) {
    client.standInRequests--;
    return false;
  }
  if (bytes > MAX_RUN_BYTES || client.trace !== undefined || client.author !== undefined) return false;
  if (level < Level.sharedByGroups)
    return (
      !areQueued && commands.length === 1 && commands[0]!.hasFixedKeys && isSharedAt(level, commands[0]!)
    );
  if (client.user.allowsAll) return commands.every(({ isPipelined }) => isPipelined);
  // This node has checked the rights for the keys that the commands name.
  return !areQueued && commands.every(({ hasFixedKeys }) => hasFixedKeys);
}

export class RunSharer implements Sharer {
  readonly database: number;
  readonly protocol: 2 | 3;

  constructor(
    private readonly client: SharingClient,
    readonly commandCount: number,
    private readonly replyCount: number,
    private readonly done: (outcome: ForwardOutcome) => void,
  ) {
    this.database = client.database;
    this.protocol = client.protocol;
  }

  replied(answer: Buffer, start: number, end: number): void {
    if (this.replyCount === 1) return this.answered(answer.subarray(start + RECORD_HEAD_BYTES, end), 1);
    const joined = new Message();
    let replies = 0;
    for (let at = start; at < end; at = recordEnd(answer, at), replies++)
      joined.append(answer, at + RECORD_HEAD_BYTES, recordEnd(answer, at));
    this.answered(joined.filled, replies);
  }

  notRun(_commands: Buffer, _elapsedUs: number, isDeclined: boolean): void {
    this.client.standInRequests = STAND_IN_REQUESTS;
    this.done({ kind: "notRun", reason: isDeclined ? "declined" : "noLeader" });
  }

  lost(): void {
    this.done({ kind: "unknown" });
  }

  private answered(reply: Buffer, replies: number): void {
    if (replies < this.replyCount) this.client.standInRequests = STAND_IN_REQUESTS;
    this.done({ kind: "done", value: { reply, replies, database: this.database }, index: 0 });
  }
}
