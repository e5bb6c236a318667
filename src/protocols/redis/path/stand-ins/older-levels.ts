// Translates the requests that only nodes of an older cluster level send.
import type { ForwardedRequest } from "../../../../database/dispatch/index";
import { FORMAT, MAX_RUNS, Message, NO_TICKET } from "../forwarding/shared-messages";

/** The shared requests of level 5 have no contexts. Each run is one command, with the request's ticket, database and protocol. */
const UNIFORM_FORMAT = 1;

/** The bytes of a shared request in the current format. */
export function currentBytesOf({ command, count, database, protocol, ticket }: ForwardedRequest): Buffer {
  if (command[0] !== UNIFORM_FORMAT || count > MAX_RUNS) return command;
  const message = new Message();
  message.append(command, 0, command.length);
  message.bytes[0] = FORMAT;
  for (let run = 0; run < count; run++)
    message.appendContext(ticket === undefined ? NO_TICKET : 1, database, protocol, 1);
  return message.filled;
}
