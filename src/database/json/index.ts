// The public interface of json/. Other rooms import from here only.
export { areEqual } from "./comparisons";
export { eachMember, immediately, memberAt, openText, textSource, withoutPauses } from "./containers";
export type { Container, JsonSource, Member } from "./containers";
export { deleted, editMatches, merged } from "./edits";
export type { Edit, Edited } from "./edits";
export { Indenter } from "./indenter";
export type { Spacing } from "./indenter";
export {
  doubleText,
  endOfValue,
  isContainer,
  isJsonInteger,
  isNumber,
  kindOfJson,
  numberOfJson,
  quoted,
  unquoted,
} from "./json-text";
export type { Json, JsonKind } from "./json-text";
export {
  JsonError,
  MAX_DEPTH,
  MAX_DOCUMENT_BYTES,
  MAX_MATCHES,
  Work,
  checkDocumentBytes,
  checkHeldBytes,
  tooDeep,
} from "./limits";
export { isLegacyPath, parsePath } from "./path-parser";
export type { JsonPath } from "./path-parser";
export { selectMatches, selectInText } from "./selection";
export type { Match } from "./selection";
export { parseJson, parseShortJson } from "./text-parser";
export type { ParsedJson } from "./text-parser";
