// The door of search/.

export { coversKey, parseDefinition } from "./language/definition";
export type { Definition, Field } from "./language/definition";
export { parseHybrid } from "./language/hybrid";
export type { Synonyms } from "./language/query-parser";
export { limitOf, parseAggregate, parseSearch, parseSpellCheck } from "./language/requests";
export type { SearchRequest } from "./language/requests";
export { DEFAULT_STOPWORDS, editDistance, fromUtf8, lowerCase, toUtf8 } from "./language/text";
export { asText, decodeJson, encodeJson, isList, numberText } from "./language/values";
export type { Value } from "./language/values";
export { Words, refusal, shown, timeout } from "./language/words";
export { fusedRows } from "./results/fusion";
export { decodeHits, firstOf, pageOf } from "./results/hits";
export type { Hit, Hits } from "./results/hits";
export { MAX_ANSWER_BYTES, linesIn, toLines, tooLarge } from "./results/pipeline";
export { joinedProfile } from "./results/profile";
export type { ProfileNode } from "./results/profile";
export { sourceOf } from "./engine/aggregation-rows";
export type { Loaded } from "./engine/aggregation-rows";
export { firstText, membership } from "./engine/document";
export type { Document, Found, Pairs } from "./engine/document";
export type { InputOf, JobName, Outcome, OutputOf, QueryJob } from "./engine/engine";
export type { SlotRange } from "./engine/index-reader";
export type { Update } from "./engine/index-store";
export { suggestionsOf } from "./engine/spelling";
export type { Spelling } from "./engine/spelling";
export { SearchThread, inlineThreads, workerThreads } from "./threads";
