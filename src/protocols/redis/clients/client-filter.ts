// The filters of CLIENT KILL. A client is selected if it passes all given filters.
import type { Arguments } from "../../../formats/resp/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Users } from "../../../database/access/index";
import type { OtherClient } from "../table/context";
import {
  ERR_AGE_NOT_INTEGER,
  ERR_AGE_NOT_POSITIVE,
  ERR_KILL_ID,
  ERR_SYNTAX,
  noSuchUser,
  unknownClientType,
} from "../errors";
import { clientTypeNamed, typeOf } from "./client-listing";
import type { ClientType } from "./client-listing";

export interface ClientFilter {
  id?: number;
  type?: ClientType;
  address?: ByteString;
  localAddress?: ByteString;
  user?: ByteString;
  /** MAXAGE: spares the clients that are younger. */
  minAgeMs?: number;
  /** Spares the client that sent the command. */
  skipsMe: boolean;
}

/** Reads the filters, beginning at argument `from`. Returns a string, the error reply, if they are malformed. */
export function parseFilter(args: Arguments, from: number, users: Users): ClientFilter | string {
  const filter: ClientFilter = { skipsMe: true };
  for (let i = from; i < args.count; i += 2) {
    if (i + 1 === args.count) return ERR_SYNTAX;
    const value = i + 1;
    if (args.isWord(i, "ID")) {
      const id = args.safeInteger(value);
      if (id === undefined || id < 1) return ERR_KILL_ID;
      filter.id = id;
    } else if (args.isWord(i, "MAXAGE")) {
      const seconds = args.bigInteger(value);
      if (seconds === undefined) return ERR_AGE_NOT_INTEGER;
      if (seconds < 1n) return ERR_AGE_NOT_POSITIVE;
      filter.minAgeMs = Number(seconds) * 1000;
    } else if (args.isWord(i, "TYPE")) {
      const type = clientTypeNamed(args.string(value));
      if (type === undefined) return unknownClientType(args.string(value));
      filter.type = type;
    } else if (args.isWord(i, "ADDR")) {
      filter.address = args.string(value);
    } else if (args.isWord(i, "LADDR")) {
      filter.localAddress = args.string(value);
    } else if (args.isWord(i, "USER")) {
      const user = users.get(args.string(value));
      if (user === undefined) return noSuchUser(args.string(value));
      filter.user = user.name;
    } else if (args.isWord(i, "SKIPME") && args.isWord(value, "YES")) {
      filter.skipsMe = true;
    } else if (args.isWord(i, "SKIPME") && args.isWord(value, "NO")) {
      filter.skipsMe = false;
    } else {
      return ERR_SYNTAX;
    }
  }
  return filter;
}

export function isMeant(
  connection: Pick<OtherClient, "createdAtMs" | "id" | "isSubscribed" | "peer" | "user">,
  filter: ClientFilter,
  me: number,
  nowMs: number,
): boolean {
  if (filter.minAgeMs !== undefined && nowMs - connection.createdAtMs < filter.minAgeMs) return false;
  if (filter.skipsMe && connection.id === me) return false;
  if (filter.id !== undefined && connection.id !== filter.id) return false;
  if (filter.user !== undefined && connection.user.name !== filter.user) return false;
  if (filter.type !== undefined && typeOf(connection) !== filter.type) return false;
  if (filter.address !== undefined && connection.peer.remoteAddress !== filter.address) return false;
  return filter.localAddress === undefined || connection.peer.localAddress === filter.localAddress;
}
