// The operations of the Distribution service, which two ports offer. The schema, distribution.proto, explains them.
import { byteString, slotOf } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import {
  MAX_ORDERED_KEY_BYTES,
  MAX_ORDERED_ROUTES,
  MAX_SPLIT_KEYS_BYTES,
  orderedRouteOf,
  routeOf,
  split,
  splitOrdered,
} from "../../../database/routing/index";
import type { Catalog, Split, Timestamp } from "../../../database/routing/index";
import type { Answer } from "../../peers/index";
import { refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Needs } from "../cluster-scope";
import {
  CATALOG_PROTOCOL,
  KeySpace,
  MAX_BATCH_SIZE,
  routeMessage,
  routeMessages,
  slotOfRouteKey,
  timestampMessage,
} from "./distribution-messages";
import type { RoutesMessage } from "./distribution-messages";

export type Distribution = Needs<"catalog" | "notLeading">;

type InSpace = { readonly keySpace: number };
export type SplitRequest = {
  readonly expectedCatalogVersion: number;
  readonly routeId: number;
  readonly splitKey: Uint8Array;
};

export function getRoute(
  { catalog: { routes } }: Distribution,
  { key, keySpace }: InSpace & { key: Uint8Array },
) {
  const space = spaceOf(keySpace);
  if (space === undefined) return UNKNOWN_SPACE;
  if (space === KeySpace.ordered && key.length > MAX_ORDERED_KEY_BYTES)
    return refused("INVALID_ARGUMENT", `A key has at most ${MAX_ORDERED_KEY_BYTES} bytes.`);
  const { start, end, raftGroupId } = routeMessage(
    space === KeySpace.slots
      ? routeOf(routes.catalog, slotOf(key, 0, key.length))
      : orderedRouteOf(routes.catalog, stringOf(key)),
  );
  return { value: { start, end, raftGroupId } };
}

export async function getTimestamp(node: Distribution): Promise<Answer<{ timestamp: string }>> {
  const time = await node.catalog.writer.timestamp();
  return time === undefined ? node.notLeading() : { value: { timestamp: timestampMessage(time) } };
}

export function listRoutes(
  { catalog: { routes } }: Distribution,
  { keySpace }: InSpace,
): Answer<RoutesMessage> {
  const space = spaceOf(keySpace);
  if (space === undefined) return UNKNOWN_SPACE;
  return { value: { catalogVersion: routes.catalog.version, routes: routeMessages(routes.catalog, space) } };
}

export function getCatalogCapabilities({ catalog: { routes } }: Distribution) {
  const versions = { currentVersion: routes.catalog.version, oldestDeltaVersion: routes.oldestVersion };
  return {
    value: { supportedProtocolVersions: [CATALOG_PROTOCOL], ...versions, maxBatchSize: MAX_BATCH_SIZE },
  };
}

/** A request that names no key space means slots. */
export function spaceOf(named: number): KeySpace | undefined {
  return named === 0 ? KeySpace.slots : Object.values(KeySpace).find((space) => space === named);
}

export const UNKNOWN_SPACE = refused(
  "INVALID_ARGUMENT",
  "The key space must be 1 for slots, or 2 for ordered keys.",
);

export async function splitRange(node: Distribution, request: SplitRequest) {
  const { expectedCatalogVersion: version } = request;
  let halves: Split | Split<ByteString> | undefined;
  const outcome = await node.catalog.writer.change(version, (catalog, now) => {
    const result = splitOfEitherKind(catalog, request, now);
    if (typeof result === "string") return result;
    halves = result;
    return result.change;
  });
  if (outcome === "notLeading") return node.notLeading();
  if (outcome !== "changed") return splitRefusals(request)[outcome];
  const { left, right } = halves!;
  return { value: { catalogVersion: version + 1, left: routeMessage(left), right: routeMessage(right) } };
}

function splitRefusals({ expectedCatalogVersion: version, routeId }: SplitRequest) {
  const badKey = (rule: string): Refused => refused("INVALID_ARGUMENT", `The split key must ${rule}.`);
  return {
    stale: refused(
      "ABORTED",
      `The catalog has changed: it does not have version ${version}. List the routes again.`,
    ),
    unknownRoute: refused("NOT_FOUND", `There is no route ${routeId} in version ${version} of the catalog.`),
    badSlot: badKey("be a slot inside the route, after its first one, in two big-endian bytes"),
    badKey: badKey(`lie inside the route, after its start, and have at most ${MAX_ORDERED_KEY_BYTES} bytes`),
    tooManyRoutes: refused(
      "RESOURCE_EXHAUSTED",
      `Ordered keys have at most ${MAX_ORDERED_ROUTES} routes, with ${MAX_SPLIT_KEYS_BYTES} bytes of split keys together.`,
    ),
    unknown: refused("UNKNOWN", "The leader has changed. The split may still take effect: list the routes."),
  };
}

function splitOfEitherKind(catalog: Catalog, { routeId, splitKey }: SplitRequest, now: Timestamp) {
  const ofSlots = split(catalog, routeId, slotOfRouteKey(splitKey), now);
  return ofSlots === "unknownRoute" ? splitOrdered(catalog, routeId, stringOf(splitKey), now) : ofSlots;
}

function stringOf(key: Uint8Array): ByteString {
  return byteString(Buffer.from(key), 0, key.length);
}
