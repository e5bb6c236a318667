// The services of the machine, for every part of the control plane. `ClusterScope` adds the parts themselves.
import type { Clock, Scheduler } from "../base/index";
import type { Logger } from "../observability/index";
import type { Storage } from "../storage/index";

export interface Surroundings {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}
