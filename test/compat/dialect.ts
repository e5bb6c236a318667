// The commands that a differential run sends to its kind of server, and how their replies are compared.
import type { ByteString } from "../../src/base/primitives/index";
import type { CommandMaker, RandomCommand } from "./command-maker";
import { isSame } from "./comparison";
import { MALFORMED_COMMANDS } from "./malformed/malformed-commands";
import { randomCommand } from "./random/random-commands";

export interface Dialect {
  readonly command: (make: CommandMaker) => RandomCommand;
  readonly malformed: readonly (readonly ByteString[])[];
  /** Commands of transactions that do not abort one when they are sent within it. */
  readonly misplaced: readonly (readonly ByteString[])[];
  /** False if the server must get one command at a time. */
  readonly takesPipelines: boolean;
  readonly isSame: typeof isSame;
  /** Whether the server can restore this reply of Basalt's DUMP. */
  readonly restores: (payload: ByteString) => boolean;
}

/** Debian's redis-server. */
export const REDIS_7_0: Dialect = {
  command: randomCommand,
  malformed: MALFORMED_COMMANDS,
  misplaced: [["MULTI"], ["WATCH", "s:0"], ["UNWATCH"]],
  takesPipelines: true,
  isSame,
  restores: () => true,
};
