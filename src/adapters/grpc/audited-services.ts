// Records the calls of administration that change something. The port for nodes has no users: whoever has the cluster's secret may do everything.
import { status as Status } from "@grpc/grpc-js";
import type { ServerUnaryCall, UntypedHandleCall, handleUnaryCall } from "@grpc/grpc-js";
import type { Audit } from "../../access/index";
import { CLIENT_HEADER } from "../../peers/index";
import type { PortService } from "../../peers/index";

type Fields = Readonly<Record<string, unknown>>;
/** undefined if this call changes nothing. `response` is empty after a refusal. */
type Describe = (request: Fields, response: Fields) => readonly [action: string, id?: unknown] | undefined;

const JOB_KINDS: readonly unknown[] = ["add", "split", "merge", "move", "rollback"];
const STEERINGS: readonly unknown[] = ["pause", "resume", "cancel"];

export const AUDITED_METHODS: Readonly<Record<string, Describe>> = {
  addVoter: ({ id }) => ["node.add", id],
  addLearner: ({ id }) => ["node.add_learner", id],
  promoteLearner: ({ id }) => ["node.promote", id],
  removeServer: ({ id }) => ["node.remove", id],
  transferLeadership: ({ groupId }) => ["shard.promote", groupId || 1],
  drainNode: ({ node, undo }) => [undo === true ? "node.undrain" : "node.drain", node],
  setBalancer: ({ isOn }) => [isOn === true ? "balancer.enable" : "balancer.disable"],
  addShard: (_, { groupId }) => ["shard.create", groupId],
  removeShard: ({ groupId }) => ["shard.delete", groupId],
  setReplicationFactor: () => ["replica.set_factor"],
  moveReplica: ({ shard }) => ["replica.move", shard],
  submitJob: ({ kind, dryRun }, { id }) =>
    dryRun === true ? undefined : [`job.${JOB_KINDS.includes(kind) ? String(kind) : "submit"}`, id],
  steerJob: ({ job, action }) => [`job.${STEERINGS.includes(action) ? String(action) : "steer"}`, job],
  splitRange: ({ routeId }) => ["route.split", routeId],
  finishUpgrade: () => ["cluster.finish_upgrade"],
  beginBackup: () => ["backup.begin"],
  beginRestore: () => ["backup.begin_restore"],
  finishRestore: () => ["backup.finish_restore"],
};

/** The command line follows this refusal to the leader, which records the call. */
const REDIRECTION = /Send the request to it\.$/;

export function audited({ definition, implementation }: PortService, audit: Audit): PortService {
  const wrapped = Object.entries(implementation).map(([name, given]) => {
    const describe = AUDITED_METHODS[name];
    if (describe === undefined) return [name, given] as const;
    const handle: handleUnaryCall<Fields, Fields> = (call, done) =>
      (given as handleUnaryCall<Fields, Fields>)(call, (failure, response?: Fields | null) => {
        const { code, details } = (failure ?? {}) as { code?: Status; details?: string };
        const [action, id = ""] = describe(call.request, response ?? {}) ?? [];
        if (action === undefined || REDIRECTION.test(details ?? "")) return done(failure, response);
        const isStranger = code === Status.UNAUTHENTICATED;
        void audit({
          ...callerOf(call),
          user: isStranger ? "" : "(administrator)",
          action,
          resourceId: isStranger ? "" : String(id),
          detail: isStranger ? "" : detailOf(call.request),
          error: details,
          mayHaveRun: code === Status.UNKNOWN,
          isStranger,
        }).then(() => done(failure, response));
      });
    return [name, handle] as const;
  });
  return { definition, implementation: Object.fromEntries<UntypedHandleCall>(wrapped) };
}

function callerOf(call: ServerUnaryCall<Fields, Fields>): { via: "cli" | "grpc"; ip: string } {
  const via = call.metadata.get(CLIENT_HEADER)[0] === "cli" ? "cli" : "grpc";
  return { via, ip: call.getPeer().replace(/:\d+$/, "") };
}

/** Keys and rows are users' data, so only plain fields are shown. */
function detailOf(request: Fields): string {
  const shown = Object.entries(request).filter(([, value]) => typeof value !== "object" && Boolean(value));
  return shown.map(([name, value]) => `${name}=${String(value)}`).join(" ");
}
