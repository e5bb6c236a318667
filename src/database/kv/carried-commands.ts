// Commands that a transaction has carried to the leader of their keys (transactions/README.md). Only their adapter understands them.
import type { ByteString } from "../../base/primitives/index";
import type { NotReady } from "./steps";

export interface CarriedCommands {
  /** They use no other keys. The databases are logical. */
  readonly keys: readonly { readonly database: number; readonly userKey: ByteString }[];
  /** Runs them in the evaluation that has begun, and returns their replies. Undefined if they need more than one turn, or must not run. */
  run(): Buffer | NotReady | undefined;
}
