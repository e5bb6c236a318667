// The process in which the Redis server runs, as INFO describes it and as SHUTDOWN and DEBUG control it.
import type { Allocator } from "../../storage/addon/index";

export interface Program {
  readonly version: string;
  readonly configFile?: string | undefined;
  readonly dataDirectory: string;
  /** The allocator of native memory, for INFO. Default: libc. */
  readonly allocator?: Allocator;
  /** For DEBUG SET-ACTIVE-EXPIRE. Absent if nothing reclaims expired keys. */
  readonly setActiveExpiry?: (active: boolean) => void;
  /** Asks for a clean stop of the process. */
  readonly shutdown: (request: ShutdownRequest) => void;
}

export interface ShutdownRequest {
  /** Stops even if the checkpoint has failed. */
  readonly force: boolean;
}
