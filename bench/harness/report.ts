// The report of a benchmark. Each block is printed as soon as it is added, so a later failure does not hide it.
import { say } from "./command-line";
import type { Environment } from "./environment";
import { replaceReport, reportStem } from "./report-files";
import { figureTable, loadTable, ratioTable } from "./tables";
import type { Columns, Figure } from "./tables";
import { ratioOf } from "./turns";
import type { Comparison, Results, Sample } from "./turns";

/** The JSON file beside a page. A change to the meaning of a field must increase `format`. */
export interface SavedReport {
  readonly format: 2;
  readonly environment: Environment;
  /** The page without its heading. */
  readonly text: string;
  /** The median ratio of throughput, by the title of its comparison. */
  readonly ratios: Readonly<Record<string, number>>;
  /** Every run, by the title of its load. */
  readonly samples: Readonly<Record<string, readonly Sample[]>>;
}

export class Report {
  private readonly blocks: string[] = [];
  private readonly charts = new Map<string, string>();
  private readonly ratios: Record<string, number> = {};
  private readonly samples: Record<string, readonly Sample[]> = {};

  /** `name` is a part of the files' names. */
  constructor(
    public name: string,
    private readonly title: string,
    readonly environment: Environment,
  ) {}

  get isEmpty(): boolean {
    return this.blocks.length === 0;
  }

  /** Adds a paragraph or a table. */
  add(block: string): void {
    if (block === "") return;
    this.blocks.push(block);
    say(`${block}\n`);
  }

  /** Adds the ratios of the comparisons, and the figures of all loads. */
  compare<Name extends string, Run extends Sample>(
    comparisons: readonly Comparison<Name>[],
    results: Results<Name, Run>,
    titleOf: (name: Name) => string = String,
    columns: Columns<Run> = {},
  ): void {
    for (const { title, pair } of comparisons) {
      const ratio = ratioOf(results, pair);
      if (ratio !== undefined) this.ratios[title] = ratio.median;
    }
    for (const [name, runs] of results) this.samples[titleOf(name)] = runs;
    this.add(ratioTable(comparisons, results));
    this.add(loadTable(results, titleOf, columns));
  }

  figures(figures: readonly Figure[]): void {
    this.add(figureTable(figures));
  }

  /** `name` is one word. */
  chart(name: string, svg: string): void {
    const file = `${reportStem(this.environment, this.name)}-${name}.svg`;
    this.charts.set(file, svg);
    this.add(`![${name}](${file})`);
  }

  /** Adds the machine, the commit, and the command that repeats the run. */
  finish(dataFileSystem: string): void {
    const { machine, startedAt, commit, modified, command } = this.environment;
    const source = `commit ${commit}${modified ? " with uncommitted changes" : ""}`;
    this.add(`${machine}; data on ${dataFileSystem}; started ${startedAt}; ${source}.`);
    this.add(`\`\`\`sh\n${command}\n\`\`\``);
  }

  /** Returns the path of the page. */
  write(directory: string): string {
    const { environment, name, title, ratios, samples } = this;
    const text = this.blocks.join("\n\n");
    const saved: SavedReport = { format: 2, environment, text, ratios, samples };
    const json = [
      `${reportStem(environment, name)}.json`,
      `${JSON.stringify(saved, undefined, 1)}\n`,
    ] as const;
    return replaceReport(directory, environment, name, title, text, new Map([...this.charts, json]));
  }
}
