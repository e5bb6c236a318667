// Separates the arguments of a subcommand from its options.

export interface GivenArguments {
  readonly given: string[];
  readonly flags: string[];
}

/** Options may stand anywhere. Each has a value, either after `=` or as the next word. A lone `-` is an argument. */
export function separateArguments(words: readonly string[]): GivenArguments {
  const given: string[] = [];
  const flags: string[] = [];
  for (let at = 0; at < words.length; at++) {
    const word = words[at]!;
    if (!word.startsWith("-") || word === "-") given.push(word);
    else if (word.includes("=") || word === "-h" || word === "--help") flags.push(word);
    else flags.push(...words.slice(at, ++at + 1));
  }
  return { given, flags };
}
