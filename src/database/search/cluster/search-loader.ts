// Starts search with the first index or the first search command. Until then, a node only looks at one row of group 1 from time to time.

import type { CallHandler } from "../../dispatch/index";
import type { Evaluator } from "../../kv/index";
import { INDEX_LIST_ROW } from "../replicas/index-list";
import { NodeSearch } from "./node-search";
import type { NodeSearchOptions, SearchFigures } from "./node-search";
import type { Answer, Question } from "./search-messages";

export interface SearchLoaderOptions extends NodeSearchOptions {
  /** That of group 1. */
  readonly evaluator: Evaluator;
}

export class SearchLoader {
  private search: NodeSearch | undefined;
  private readIndex = -1;
  private isStopped = false;

  constructor(private readonly options: SearchLoaderOptions) {}

  get loaded(): NodeSearch {
    if (this.search !== undefined) return this.search;
    const isStopped = (): boolean => this.isStopped || this.options.isStopped();
    this.search = new NodeSearch({ ...this.options, isStopped });
    return this.search;
  }

  /** undefined while search is not loaded. */
  get figures(): SearchFigures | undefined {
    return this.search?.figures;
  }

  readonly serve: CallHandler<Question, Answer> = (question, done) => this.loaded.serve(question, done);

  tick(): void {
    const { evaluator, storage, isStopped } = this.options;
    if (this.isStopped || isStopped()) return;
    if (this.search !== undefined) return this.search.indexes.tick();
    if (this.readIndex === evaluator.appliedIndex) return;
    this.readIndex = evaluator.appliedIndex;
    if (storage.get(evaluator.group, INDEX_LIST_ROW, "anywhere") !== null) this.loaded.indexes.tick();
  }

  async close(): Promise<void> {
    const wasStopped = this.isStopped;
    this.isStopped = true;
    if (!wasStopped) await this.search?.close();
  }
}
