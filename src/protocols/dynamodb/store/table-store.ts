// Puts the parts of tables together, for one node.
import { ONE_ERA } from "../../../base/primitives/index";
import type { ByteString, Eras } from "../../../base/primitives/index";
import type { GroupState, Protocol } from "../../../database/facade/index";
import type { Operation, OperationRunner } from "../../../database/dispatch/index";
import { presentGroups } from "../../../database/routing/index";
import type { Catalog } from "../../../database/routing/index";
import { isTableRow } from "../../../storage/engine/index";
import { backfillJob, garbageJob, tokenJob } from "./jobs/upkeep-jobs";
import { dueItemsJob, expiryJob, trimJob } from "./jobs/expiry-jobs";
import { restoreJob } from "./jobs/restore-job";
import { Jobs } from "./jobs/jobs";
import type { JobsOptions } from "./jobs/jobs";
import { tableOperations } from "./operations/all-operations";
import { mayRelease } from "./operations/backfill";
import { routesVersionBy } from "./operations/definitions";
import { TABLE_COPIES } from "./rows/table-copies";
import { isValidTableRow } from "./rows/table-rows";
import { isValidItemRow } from "./rows/valid-rows";
import type { SlotOwners, TaskScope } from "./task";

export interface TableStoreOptions extends JobsOptions, Pick<TaskScope, "clock" | "scheduler" | "archive"> {
  readonly runner: OperationRunner & { register(operation: Operation<unknown, unknown>): void };
  readonly catalog: () => Catalog;
  /** False while the node's copy of the catalog is older than the cluster's first shards, as after a loss of power. */
  readonly hasRoutes: () => boolean;
  readonly isTimeConfirmed: TaskScope["isTimeConfirmed"];
  /** `basalt recover` has begun, and has not ended. */
  readonly isRecovering: () => boolean;
  readonly eras?: Eras;
}

const JOBS = [backfillJob, garbageJob, tokenJob, dueItemsJob, expiryJob, trimJob, restoreJob];

export class TableStore implements Protocol {
  readonly groupState: Partial<GroupState> = { mayRelease, tableCopies: TABLE_COPIES };
  /** For the tasks of requests. */
  readonly scope: TaskScope;
  private readonly jobs: Jobs;

  /** Registers the operations with the runner. */
  constructor(options: TableStoreOptions) {
    const { runner, catalog, clock, isTimeConfirmed, scheduler, archive, eras = ONE_ERA } = options;
    const operations = tableOperations(
      routesVersionBy(catalog, options.hasRoutes),
      eras,
      options.isRecovering,
    );
    for (const operation of Object.values(operations)) runner.register(operation);
    let known: SlotOwners | undefined;
    const owners = (): SlotOwners => {
      const { version, routes } = catalog();
      if (known?.version === version) return known;
      const groups = [...new Set(routes.map(({ group }) => group))];
      known = {
        version,
        groups,
        allGroups: [...new Set([...groups, ...presentGroups(catalog())])],
        layout: routes.map(({ start, group }) => `${start} ${group}`).join(),
      };
      return known;
    };
    this.scope = { runner, operations, owners, clock, isTimeConfirmed, scheduler, eras, archive };
    this.jobs = new Jobs(JOBS, this.scope, options);
  }

  isReadableRow(key: ByteString, value: ByteString): boolean {
    return isTableRow(key) ? isValidTableRow(key, value) : isValidItemRow(key, value);
  }

  start(): void {
    this.jobs.start();
  }

  stop(): void {
    this.jobs.stop();
  }
}
