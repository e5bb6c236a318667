// The door of search/.

export { coversKey, parseDefinition } from "./language/definition";
export type { Definition, Field } from "./language/definition";
export { parseHybrid } from "./language/hybrid";
export { limitOf, parseAggregate, parseSearch, parseSpellCheck, withDefaultLimit } from "./language/requests";
export type { SearchRequest } from "./language/requests";
export { DEFAULT_STOPWORDS, editDistance, fromUtf8, lowerCase, toUtf8 } from "./language/text";
export { foldedCase } from "./language/tokenizer";
export { asText, isList, numberText } from "./language/values";
export type { Value } from "./language/values";
export { Words, isSearchError, noSuchIndex, refusal, shown } from "./language/words";
export { fusedRows } from "./results/fusion";
export { firstOf } from "./results/hits";
export type { Hit, Hits } from "./results/hits";
export { MAX_ANSWER_BYTES, countOfLines, linesIn, toLines, tooLarge } from "./results/lines";
export { joinedProfile } from "./results/profile";
export type { ProfileNode } from "./results/profile";
export { membership } from "./store/document";
export type { Document, Found, Pairs } from "./store/document";
export { fitsFields, mayNotFit } from "./store/entries";
export { suggestionsOf } from "./query/spelling";
export type { Spelling } from "./query/spelling";
export { coversPrefixes } from "./query/visibility";
export { job } from "./replicas/background-steps";
export {
  DICTIONARIES_ROW,
  INDEX_LIST_ROW,
  checkIndexList,
  decodeDictionaries,
  decodeIndexList,
  dropIndexes,
  encodeDictionaries,
  encodeIndexList,
  indexNamed,
} from "./replicas/index-list";
export type { ListedIndex } from "./replicas/index-list";
export type { IndexFigures } from "./replicas/node-indexes";
export type { DocumentSource, SearchLog } from "./replicas/surroundings";
export { Aggregation, ask, findPage, resultsOf } from "./cluster/cluster-queries";
export type { Asking } from "./cluster/cluster-queries";
export { nodeOfCursor } from "./cluster/cursors";
export type { SearchFigures } from "./cluster/node-search";
export { SearchLoader } from "./cluster/search-loader";
export { SEARCH_SERVICE } from "./cluster/search-messages";
export type { ShardInfo } from "./cluster/shard-answers";
