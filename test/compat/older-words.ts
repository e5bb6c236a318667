// Basalt has the words of Redis 7.4, and Debian has Redis 7.0. A comparison with that version passes both replies through `inSharedWords`.
const REWORDED: readonly (readonly [RegExp, string])[] = [
  [
    /this user has no permissions to access one of the (\w+)s used as arguments/g,
    "No permissions to access a $1",
  ],
  [/(?:[Tt]his user|User \S+) has no permissions/g, "User has no permissions"],
  [/ (?:\$"sanitize-payload"|sanitize-payload)/g, ""],
  [/Unbalanced \S+ (list of streams: for each stream key an ID or) '.'/g, "Unbalanced $1"],
  [
    /Elements are too large to be stored/g,
    "The ID specified in XADD is equal or smaller than the target stream top item",
  ],
  [/Invalid debug level/g, "Invalid log level"],
  [/set_repl\(\) requires two arguments/g, "set_repl() requires one argument"],
  [/warning, nothing/g, "warning"],
];

export function inSharedWords(text: string): string {
  return REWORDED.reduce((shared, [words, replacement]) => shared.replace(words, replacement), text);
}
