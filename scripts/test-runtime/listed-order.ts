// Starts the slow files in the order of test/slow-files.txt, which has the longest first. Without a cache, Jest would go by their
// sizes. It would then end with a small file that runs for minutes, while the other worker is idle.

interface TestFile {
  readonly path: string;
  readonly context: { readonly config: { readonly testMatch: readonly string[] } };
}

export default class ListedOrder {
  sort(files: readonly TestFile[]): TestFile[] {
    const placeOf = ({ path, context }: TestFile): number => context.config.testMatch.indexOf(path);
    return files.toSorted((one, other) => placeOf(one) - placeOf(other));
  }

  /** Jest calls this after each run. The order needs no results. */
  cacheResults = (): void => undefined;
}
