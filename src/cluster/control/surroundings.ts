// The services of the machine, for every part of the control plane. `ClusterScope` adds the parts themselves.
import type { Clock, Scheduler } from "../../base/primitives/index";
import type { Logger } from "../../base/observability/index";
import type { Storage } from "../../storage/engine/index";

export interface Surroundings {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly logger: Logger;
}
