// What a Redis server needs besides its database.
import type { Cores } from "./cluster/cores";
import type { Allocator } from "../../addon/index";
import type { OutputBlockPool } from "../../resp/index";
import type { ScriptLog } from "./scripting/script-engine";
import type { SocketLayerName } from "./sockets/socket-layer";
import type { CommandTable } from "./table/command-table";
import type { CommandContext, ShutdownRequest } from "./table/context";

export interface RedisServerOptions {
  readonly pool: OutputBlockPool;
  readonly table: CommandTable<CommandContext>;
  readonly configFile?: string | undefined;
  /** For DEBUG SET-ACTIVE-EXPIRE. Absent if nothing reclaims expired keys. */
  readonly setActiveExpiry?: (active: boolean) => void;
  readonly version: string;
  /** Absent if the server has only one. */
  readonly cores?: Cores | undefined;
  readonly dataDirectory: string;
  /** Asks for a clean stop of the process. */
  readonly shutdown: (request: ShutdownRequest) => void;
  readonly maxStandIns?: number | undefined;
  /** The socket layer that `listen` uses. Default: native. */
  readonly socketLayer?: SocketLayerName;
  /** The allocator of native memory, for INFO. Default: libc. */
  readonly allocator?: Allocator;
  /** Receives the messages of redis.log in scripts. Default: they are dropped. */
  readonly scriptLog?: ScriptLog;
}
