// The modules of test/ that a worker loads only once, as it does the product's.
//
// Hundreds of files build their nodes from them. If each file loaded new copies of their classes, V8 would optimize these again,
// and also all code of the product that calls them. A lasting module imports only lasting ones, registers nothing with Jest, and
// keeps no state that a later test can see.
import { join, relative } from "node:path";

const TESTS = join(__dirname, "..", "..", "test");
const LASTING = [
  /^support\/cluster\/bank\/(?:bank|ledger)\.js$/,
  /^sim\/(?!runner\/)[\w/-]+\.js$/,
  /^support\/(?:fixed-level|server-config)\.js$/,
  /^unit\/protocols\/dynamodb\/table-cluster\.js$/,
  /^unit\/protocols\/redis\/[\w-]+\.js$/,
  /^unit\/cluster\/control\/manual-time\.js$/,
  /^unit\/database\/dispatch\/operations\/operation-cluster\.js$/,
  /^unit\/database\/kv\/kv-node\.js$/,
  /^unit\/raft\/host\/host-(?:cluster|node)\.js$/,
  /^unit\/storage\/engine\/log-builder\.js$/,
];

export function isLasting(path: string): boolean {
  const name = relative(TESTS, path);
  return LASTING.some((pattern) => pattern.test(name));
}
