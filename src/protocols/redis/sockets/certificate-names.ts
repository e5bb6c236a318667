// The names of users that a client's certificate carries.
import type { TLSSocket } from "node:tls";
import type { ByteString } from "../../../base/primitives/index";

/** The first common name, as in Redis, or all URIs among the alternative names, as in Valkey. None unless the authority has issued it. */
export function certificateNamesOf(socket: TLSSocket, field: "CN" | "URI"): ByteString[] {
  if (!socket.authorized) return [];
  const { subject, subjectaltname = "" } = socket.getPeerCertificate();
  const names = field === "CN" ? [subject?.CN ?? []].flat().slice(0, 1) : urisIn(subjectaltname);
  return names.map((name) => Buffer.from(name).toString("latin1"));
}

/** Node writes a name with a comma or a quote as a JSON string, in which it escapes the comma. So no name can pose as two. */
function urisIn(alternativeNames: string): string[] {
  return alternativeNames
    .split(", ")
    .flatMap((entry) => (entry.startsWith("URI:") ? entry.slice("URI:".length) : []))
    .map((uri) => (uri.startsWith('"') ? String(JSON.parse(uri)) : uri));
}
