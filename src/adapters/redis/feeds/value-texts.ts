// The types and values in the entries of feeds. A value is rendered while its command runs, so only the header is at hand.
import type { ByteString } from "../../../base/index";
import type { ValueTexts } from "../../../kv/index";
import { ValueType, hasElementRows, unpackStrings, withoutFieldTimes } from "../../../storage/index";
import type { ValueHeader } from "../../../storage/index";
import { memberOf, scoreOf } from "../commands/sorted-sets/scores";
import { typeName } from "../commands/types/value-types";

/** Other bytes stay as they are, so the text is UTF-8 if the elements are. */
function quoted(text: ByteString): ByteString {
  return JSON.stringify(text);
}

function objectOf(strings: readonly ByteString[]): ByteString {
  let members = "";
  for (let at = 0; at < strings.length; at += 2)
    members += `,${quoted(strings[at]!)}:${quoted(strings[at + 1]!)}`;
  return `{${members.slice(1)}}`;
}

/** JSON has no infinite numbers. */
function scoreText(score: number): ByteString {
  return Number.isFinite(score) ? String(score) : score > 0 ? '"inf"' : '"-inf"';
}

function render({ type, rest }: ValueHeader): ByteString | undefined {
  switch (type) {
    case ValueType.string:
    case ValueType.json:
      return rest;
    case ValueType.hash:
      return objectOf(unpackStrings(rest));
    case ValueType.list:
    case ValueType.set:
      return `[${unpackStrings(rest).map(quoted).join()}]`;
    case ValueType.sortedSet: {
      const members = unpackStrings(rest).map(
        (each) => `${quoted(memberOf(each))}:${scoreText(scoreOf(each))}`,
      );
      return `{${members.join()}}`;
    }
    default:
      return undefined;
  }
}

export const VALUE_TEXTS: ValueTexts = {
  typeName,
  textOf(header, maxBytes) {
    // An element takes at least one byte.
    if (hasElementRows(header) || header.length > maxBytes) return undefined;
    const text = render(withoutFieldTimes(header));
    return text !== undefined && text.length <= maxBytes ? text : undefined;
  },
};
