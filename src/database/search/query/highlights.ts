// HIGHLIGHT and SUMMARIZE: marks the words of a query in a text, and cuts out the passages around them.

import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { knownField } from "../language/field-conditions";
import { termsOf } from "../language/query";
import type { Query } from "../language/query";
import type { Highlight, SearchRequest, Summary } from "../language/requests";
import { soundOf } from "../language/text";
import { normalStem, placedWords } from "../language/tokenizer";
import { refusal } from "../language/words";
import { MAX_ANSWER_BYTES, tooLarge } from "../results/lines";
import { matcherOf } from "./term-search";

interface Word {
  readonly start: number;
  readonly end: number;
  readonly isFound: boolean;
}

/** Words from the first up to, but without, the second. */
type Passage = readonly [from: number, to: number];

/** Returns a function for each property of the reply. It changes only those of TEXT fields. */
export function decorator(
  definition: Definition,
  request: SearchRequest,
  query: Query,
  check: () => void,
): (name: ByteString, text: ByteString) => ByteString {
  const language = request.language ?? definition.language;
  const terms = termsOf(query.condition).filter(({ fields }) => fields[0]?.type === "TEXT");
  const [matchers, stems] = [
    terms.map(({ pattern }) => matcherOf(pattern)),
    new Set(terms.flatMap(({ stem }) => stem ?? [])),
  ];
  const sounds = new Set(terms.flatMap(({ sound }) => sound ?? []));
  const decoration = <Option extends { fields: readonly ByteString[] }>(
    option: Option | undefined,
    name: ByteString,
  ): Option | undefined => {
    const source = request.returned?.find((wanted) => wanted.name === name)?.source ?? name;
    const field = definition.fields.find(
      (each) => each.type === "TEXT" && (each.name === source || each.source === source),
    );
    return field !== undefined &&
      (option?.fields.length === 0 || option?.fields.includes(field.name) === true)
      ? option
      : undefined;
  };
  let bytes = 0;
  return (name, text) => {
    const [highlight, summary] = [decoration(request.highlight, name), decoration(request.summary, name)];
    if (highlight === undefined && summary === undefined) return text;
    const words = Array.from(placedWords(text), ({ word, written, start, end }) => {
      check();
      const isFound =
        matchers.some((fits) => fits(word)) ||
        stems.has(normalStem(written, language)) ||
        (sounds.size > 0 && sounds.has(soundOf(word) ?? ""));
      if (isFound) bytes += (highlight?.open.length ?? 0) + (highlight?.close.length ?? 0);
      return { start, end, isFound };
    });
    bytes += (summary?.separator.length ?? 0) * (summary?.count ?? 0);
    if (bytes > MAX_ANSWER_BYTES) throw tooLarge();
    return decorated(text, words, highlight, summary);
  };
}

function decorated(
  text: ByteString,
  words: readonly Word[],
  highlight: Highlight | undefined,
  summary: Summary | undefined,
): ByteString {
  const marked = (own: readonly Word[], from: number, to: number): ByteString => {
    let [result, at] = ["", from];
    if (highlight !== undefined)
      for (const { start, end, isFound } of own)
        if (isFound) {
          result += text.slice(at, start) + highlight.open + text.slice(start, end) + highlight.close;
          at = end;
        }
    return result + text.slice(at, to);
  };
  if (summary === undefined || words.length === 0) return marked(words, 0, text.length);
  return passagesOf(words, summary)
    .map(
      ([from, to]) =>
        marked(words.slice(from, to), words[from]!.start, words[to - 1]!.end) + summary.separator,
    )
    .join("");
}

/** Those with the most found words, in the order of the text. Without any, the beginning. */
function passagesOf(words: readonly Word[], { length, count }: Summary): readonly Passage[] {
  const clusters: number[][] = [];
  for (const [at, { isFound }] of words.entries()) {
    const last = clusters.at(-1);
    if (isFound && last !== undefined && at < last[0]! + length) last.push(at);
    else if (isFound) clusters.push([at]);
  }
  const best = clusters
    .sort((one, other) => other.length - one.length)
    .slice(0, count)
    .sort((one, other) => one[0]! - other[0]!);
  if (best.length === 0) return [[0, Math.min(length, words.length)]];
  let to = 0;
  return best.map((cluster, at) => {
    const [first, end] = [cluster[0]!, cluster.at(-1)! + 1];
    const margin = (length - (end - first)) >> 1;
    const from = Math.max(to, first - margin);
    to = Math.min(end + margin, best[at + 1]?.[0] ?? words.length);
    return [from, to];
  });
}

/** Throws a refusal if the index cannot serve the HIGHLIGHT or SUMMARIZE of the request. */
export function checkDecoration(definition: Definition, { highlight, summary }: SearchRequest): void {
  if (highlight === undefined && summary === undefined) return;
  const forbidding = definition.options.find((option) => option === "NOHL" || option === "NOOFFSETS");
  if (forbidding !== undefined) throw refusal(`An index with ${forbidding} has no HIGHLIGHT or SUMMARIZE`);
  for (const name of [...(highlight?.fields ?? []), ...(summary?.fields ?? [])])
    knownField(definition, name, "TEXT");
}
