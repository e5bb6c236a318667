// A Redis server on a database of its own, without a node around them.
import { RedisServer } from "../../../../src/protocols/redis/redis-server";
import type { RedisServerOptions } from "../../../../src/protocols/redis/redis-server-options";
import { HIGHEST_LEVEL } from "../../../../src/base/primitives/terms/level";
import { Database } from "../../../../src/database/facade/database";
import type { DatabaseOptions } from "../../../../src/database/facade/database";
import { UNMEASURED_DISK } from "../../../../src/database/facade/disk-space";
import { LeaderChanges, LeaderWaits } from "../../../../src/database/dispatch/index";
import { SinglePlacement } from "../../../../src/database/kv/placement";
import { fixedLevel } from "../../../support/fixed-level";

type Defaulted = "level" | "diskSpace" | "placement" | "leaderWaits" | "commands";
type Options = Omit<DatabaseOptions, Defaulted> &
  Partial<Pick<DatabaseOptions, Defaulted>> &
  RedisServerOptions;

/** By default, group 1 owns all keys. */
export function serverOnDatabase(options: Options): RedisServer {
  const { evaluator, nodeId, clock, scheduler, network, level = fixedLevel(HIGHEST_LEVEL) } = options;
  const placement = new SinglePlacement({
    group: 1,
    evaluator,
    get leader() {
      return network?.view.leader ?? (evaluator.available ? nodeId : 0);
    },
    get term() {
      return network?.view.term ?? evaluator.leadershipTerm;
    },
  });
  const leaderWaits = new LeaderWaits({ nodeId, clock, changes: new LeaderChanges(scheduler) });
  const database = new Database({
    level,
    placement,
    leaderWaits,
    diskSpace: UNMEASURED_DISK,
    commands: options.table.all,
    ...options,
  });
  const server = new RedisServer(database, options);
  database.protocols.push(server);
  return server;
}
