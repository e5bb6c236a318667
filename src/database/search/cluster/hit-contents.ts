// Reads what the reply of FT.SEARCH shows of each hit.

import type { ByteString } from "../../../base/primitives/index";
import type { Steps } from "../../kv/index";
import type { Definition } from "../language/definition";
import type { SearchRequest } from "../language/requests";
import { numberText } from "../language/values";
import { sourceOf } from "../query/aggregation-rows";
import { indexedValue } from "../replicas/surroundings";
import type { DocumentSource, SourceValue } from "../replicas/surroundings";
import type { Hits } from "../results/hits";
import { firstText } from "../store/document";
import type { Found, Pairs } from "../store/document";

export class HitContents {
  /** For each hit: "", or "+" and its payload. */
  readonly payloads: ByteString[];
  readonly contents: Pairs[];
  /** Those of RETURN that are no distances. */
  private readonly sources: readonly ByteString[];
  private readonly nameBytes: number;

  /** `count` hears of the bytes, and may throw. */
  constructor(
    private readonly definition: Definition,
    private readonly request: SearchRequest,
    private readonly found: Hits,
    private readonly documents: DocumentSource,
    private readonly count: (bytes: number) => void,
  ) {
    const { returned = [] } = request;
    this.payloads = found.hits.map(() => "");
    this.contents = found.hits.map(() => []);
    this.sources = returned
      .filter(({ source }) => !found.distances.includes(source))
      .map(({ source }) => sourceOf(definition, source));
    this.nameBytes = returned.reduce((sum, { name }) => sum + name.length, 0);
  }

  /** The hits before `first` stay empty. */
  read(first: number): Steps {
    const keys = this.found.hits.slice(first).map(({ key }) => key);
    return this.documents.each(keys, (_key, value, at) => this.readOne(indexedValue(value), first + at));
  }

  private *readOne(value: SourceValue, at: number): Steps {
    const { definition, documents, request, count } = this;
    const { payloadField } = definition;
    const { distances, hits } = this.found;
    if (request.withPayloads === true && payloadField !== undefined) {
      const text = firstText(definition, (yield* documents.found(value, [payloadField]))[0]);
      if (text !== undefined) this.payloads[at] = `+${text}`;
      count(text?.length ?? 0);
    }
    const add = (name: ByteString, text: ByteString | undefined): unknown =>
      text !== undefined && this.contents[at]!.push([name, text]);
    const distanceOf = (name: ByteString): ByteString | undefined => {
      const distance = hits[at]!.distances[distances.indexOf(name)] ?? undefined;
      return distance === undefined ? undefined : numberText(distance);
    };
    if (request.returned === undefined) {
      for (const name of distances) add(name, distanceOf(name));
      for (const [name, text] of yield* documents.whole(value, count))
        if (name !== payloadField) add(name, this.shown([text]));
      return;
    }
    const read = yield* documents.found(value, this.sources);
    count(read.flat().reduce((sum, { length }) => sum + length, this.nameBytes));
    let next = 0;
    for (const { source, name } of request.returned)
      add(name, distances.includes(source) ? distanceOf(source) : this.shown(read[next++]!));
  }

  private shown(texts: Found): ByteString | undefined {
    const isList = this.definition.on === "JSON" && this.request.dialect >= 3 && texts.length > 0;
    return isList ? `[${texts.join()}]` : firstText(this.definition, texts);
  }
}
