// Lets a snapshot that the core has accepted replace the group's rows and log.
//
// Until storage has done that, nothing may be written for the group. So the core's next messages to the log thread wait
// here, in order.
import { reached } from "../../../base/primitives/index";
import type { HardStateRecord } from "../../../storage/engine/index";
import type { Message, Snapshot } from "../../core/index";
import type { StoredConfiguration } from "../configuration-record";
import type { LogBatches } from "../log/log-batches";
import type { LogWork } from "../log/log-work";

export interface RestoreScope {
  readonly logWork: LogWork;
  /** Begins the restore. `done` is never called from inside this call. */
  restore(snapshot: Snapshot, state: HardStateRecord, done: (restored: StoredConfiguration) => void): void;
  /** Storage is done. `finish` has to be called next. */
  ready(): void;
  /** Rows and log are those of the snapshot. */
  restored(snapshot: Snapshot, configuration: StoredConfiguration): void;
}

export class RestoreWork {
  /** The message with the snapshot, and all later ones. */
  private held: Message[] = [];
  private configuration: StoredConfiguration | undefined;
  private idle: (() => void) | undefined;

  constructor(private readonly scope: RestoreScope) {}

  get isUnderWay(): boolean {
    return this.held.length > 0;
  }

  /** True when `finish` has work to do. */
  get isReady(): boolean {
    return this.configuration !== undefined;
  }

  /** Does the work of one `storageAppend` message. */
  append(message: Message, writer: LogBatches): void {
    const { snapshot } = message;
    if (this.isUnderWay) this.held.push(message);
    else if (snapshot === null) this.scope.logWork.append(message, writer);
    else this.begin(message, snapshot, writer);
  }

  private begin(message: Message, snapshot: Snapshot, writer: LogBatches): void {
    this.held.push(message);
    reached("a snapshot begins to replace a group");
    // Storage waits only for writes that were submitted.
    writer.submit();
    this.scope.restore(snapshot, this.scope.logWork.stateAt(message, snapshot.index), (configuration) => {
      this.configuration = configuration;
      if (this.idle === undefined) this.scope.ready();
      else this.idle();
    });
  }

  /** The group is closed. Calls `run` when storage is not restoring it. */
  whenIdle(run: () => void): void {
    if (this.isUnderWay && !this.isReady) this.idle = run;
    else run();
  }

  /** Continues with the messages that have waited. The first one may have entries that follow the snapshot. */
  finish(writer: LogBatches): void {
    const { configuration } = this;
    const [first, ...later] = this.held.splice(0);
    if (configuration === undefined || first === undefined || first.snapshot === null) return;
    this.configuration = undefined;
    this.scope.restored(first.snapshot, configuration);
    this.scope.logWork.append(first, writer);
    for (const message of later) this.append(message, writer);
  }
}
