// The operations of raft-admin.proto and distribution.proto. Other programs compile these two files, so the messages stay there.
import {
  getCatalogCapabilities,
  getRoute,
  getTimestamp,
  listRoutes,
  splitRange,
} from "../../catalog/distribution";
import type { SplitRequest } from "../../catalog/distribution";
import type { AdminOperation } from "../operation";
import { add, changeOf, groupOf } from "../raft-messages";
import type { AddRequest, InGroup, MemberRequest, PromoteRequest } from "../raft-messages";

export const PUBLISHED = {
  // RaftAdmin: the members of groups. Its `transferLeadership` is in shards.ts.
  status: {
    right: "view",
    run: ({ administration }, { groupId }: InGroup) => administration.status(groupOf(groupId)),
  },
  configuration: {
    right: "view",
    run: ({ administration }, { groupId }: InGroup) => administration.members(groupOf(groupId)),
  },
  addVoter: {
    audit: ({ id }) => ["node.add", id],
    run: ({ administration }, request: AddRequest) => add(administration, request, true),
  },
  addLearner: {
    audit: ({ id }) => ["node.add_learner", id],
    run: ({ administration }, request: AddRequest) => add(administration, request, false),
  },
  promoteLearner: {
    audit: ({ id }) => ["node.promote", id],
    run: ({ administration }, { groupId, skipMinAppliedCheck: isUnchecked, ...request }: PromoteRequest) =>
      changeOf(request.id, (id) => administration.promote(groupOf(groupId), { ...request, id, isUnchecked })),
  },
  removeServer: {
    audit: ({ id }) => ["node.remove", id],
    run: ({ administration }, { groupId, ...request }: MemberRequest) =>
      changeOf(request.id, (id) => administration.remove(groupOf(groupId), { ...request, id })),
  },

  // Distribution: routes.
  getRoute: {
    run: ({ distribution }, request: Parameters<typeof getRoute>[1]) => getRoute(distribution, request),
  },
  listRoutes: {
    right: "view",
    run: ({ distribution }, request: { keySpace: number }) => listRoutes(distribution, request),
  },
  getTimestamp: { run: ({ distribution }) => getTimestamp(distribution) },
  getCatalogCapabilities: { run: ({ distribution }) => getCatalogCapabilities(distribution) },
  splitRange: {
    audit: ({ routeId }) => ["route.split", String(routeId)] as const,
    run: ({ distribution }, request: SplitRequest) => splitRange(distribution, request),
  },
} satisfies Record<string, AdminOperation>;
