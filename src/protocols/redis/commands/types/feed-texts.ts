// Small collections as JSON, for the entries of feeds.
import type { ByteString } from "../../../../base/primitives/index";
import { unpackStrings } from "../../../../storage/engine/index";

/** Other bytes stay as they are, so the text is UTF-8 if the elements are. */
export function quoted(text: ByteString): ByteString {
  return JSON.stringify(text);
}

export function packedAsArray(packed: ByteString): ByteString {
  return `[${unpackStrings(packed).map(quoted).join()}]`;
}

/** Names and values alternate. */
export function packedAsObject(packed: ByteString): ByteString {
  const strings = unpackStrings(packed);
  let members = "";
  for (let at = 0; at < strings.length; at += 2)
    members += `,${quoted(strings[at]!)}:${quoted(strings[at + 1]!)}`;
  return `{${members.slice(1)}}`;
}
