// Finds a text in another one, in linear time. V8's own search can take the product of both lengths if the sought text is long: a run of
// 30,000 "a" with one "b" in its middle takes seconds to miss in a run of 400,000. Pure.

/** Up to this length, V8 uses the whole algorithm of Boyer and Moore. */
const SHORT_CHARACTERS = 200;

/** The same as `text.indexOf(part, from)`. A long part is found by the algorithm of Knuth, Morris and Pratt. */
export function indexOfText(text: string, part: string, from = 0): number {
  if (part.length <= SHORT_CHARACTERS) return text.indexOf(part, from);
  const first = part.length > text.length - from ? -1 : text.indexOf(part.slice(0, SHORT_CHARACTERS), from);
  if (first < 0) return -1;
  // For each prefix of the part: the length of its longest proper suffix that is a prefix, too.
  const borders = new Int32Array(part.length + 1);
  const extended = (matched: number, char: number): number => {
    while (matched > 0 && part.charCodeAt(matched) !== char) matched = borders[matched]!;
    return part.charCodeAt(matched) === char ? matched + 1 : 0;
  };
  for (let at = 1; at < part.length; at++) borders[at + 1] = extended(borders[at]!, part.charCodeAt(at));
  for (let at = first, matched = 0; at < text.length; at++) {
    matched = extended(matched, text.charCodeAt(at));
    if (matched === part.length) return at + 1 - matched;
  }
  return -1;
}
