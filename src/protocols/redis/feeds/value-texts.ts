// The types and values in the entries of feeds. A value is rendered while its command runs, so only the header is at hand.
import type { ValueTexts } from "../../../database/kv/index";
import { hasElementRows, withoutFieldTimes } from "../../../storage/engine/index";
import { definitionOf, typeName } from "../commands/types/value-types";

export const VALUE_TEXTS: ValueTexts = {
  typeName,
  textOf(header, maxBytes) {
    // An element takes at least one byte.
    if (hasElementRows(header) || header.length > maxBytes) return undefined;
    const text = definitionOf(header).feedText?.(withoutFieldTimes(header).rest);
    return text !== undefined && text.length <= maxBytes ? text : undefined;
  },
};
