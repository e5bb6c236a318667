// What a Redis server needs besides its database.
import type { Cores } from "./cluster/cores";
import type { SearchProcess } from "./commands/search/search-host";
import type { FeedServices } from "./feeds/node-feeds";
import type { Program } from "./program";
import type { OutputBlockPool } from "../../formats/resp/index";
import type { ScriptLog } from "./scripting/script-engine";
import type { SocketLayerName } from "./sockets/socket-layer";
import type { CommandTable } from "./table/command-table";
import type { CommandContext } from "./table/context";

export interface RedisServerOptions extends Program, SearchProcess, FeedServices {
  readonly pool: OutputBlockPool;
  readonly table: CommandTable<CommandContext>;
  /** Absent if the server has only one. */
  readonly cores?: Cores | undefined;
  /** `--memory`. Without it, clients have no limit but the one that is set in bytes. */
  readonly memoryBytes?: number | undefined;
  /** The most clients that fit into the limit on open files. CONFIG SET cannot raise it. */
  readonly fittingClients?: number;
  readonly maxStandIns?: number | undefined;
  /** The socket layer that `listen` uses. Default: native. */
  readonly socketLayer?: SocketLayerName;
  /** Receives the messages of redis.log in scripts. Default: they are dropped. */
  readonly scriptLog?: ScriptLog;
}
