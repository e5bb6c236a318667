// Reads the arguments of a search command, and names the errors of search.

import { BasaltError } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";

/** A mistake of the client. The message is its reply, without the code. */
export function refusal(message: string): BasaltError {
  return new BasaltError("SEARCH_REFUSED", message);
}

export function unsupported(option: ByteString): BasaltError {
  return refusal(`${shown(option)} is not supported`);
}

export function noSuchIndex(): BasaltError {
  return new BasaltError("SEARCH_NO_INDEX", "Unknown index name");
}

export function timeout(): BasaltError {
  return new BasaltError("SEARCH_TIMEOUT", "Timeout limit was reached");
}

/** Such an error is for the client. Any other one is a bug. */
export function isSearchError(error: unknown): error is BasaltError {
  return error instanceof BasaltError && /^(SEARCH|ADDON)_/.test(error.code);
}

/** The addon has the same text. */
export function tooMuchMemory(): BasaltError {
  return refusal("The query needs more memory than search has. Narrow it, or raise --memory");
}

/** The files of an index cannot be trusted. They are deleted, and built again. */
export function damage(message: string): BasaltError {
  return new BasaltError("SEARCH_DAMAGED", message);
}

/** A word of the client within an error. */
export function shown(word: ByteString): string {
  return `\`${word.slice(0, 100)}\``;
}

const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i;

/** A decimal number or an infinity. NaN for any other text. */
export function numberOf(text: ByteString): number {
  if (DECIMAL.test(text)) return Number(text);
  return /^[+-]?inf(?:inity)?$/i.test(text) ? (text.startsWith("-") ? -Infinity : Infinity) : NaN;
}

export type OptionTable = Readonly<Record<string, (option: string) => unknown>>;

export class Words {
  private at = 0;

  constructor(private readonly list: readonly ByteString[]) {}

  get isOver(): boolean {
    return this.at >= this.list.length;
  }

  /** The next word in upper case, or "". It stays. */
  get keyword(): string {
    return this.list[this.at]?.slice(0, 100).toUpperCase() ?? "";
  }

  /** Skips the next word if it is this keyword. */
  take(keyword: string): boolean {
    if (this.keyword !== keyword) return false;
    this.at++;
    return true;
  }

  /** `option` names the word in an error, here and below. */
  next(option: string): ByteString {
    if (this.isOver) throw refusal(`Bad arguments for ${option}: an argument is missing`);
    return this.list[this.at++]!;
  }

  number(option: string, min = -Infinity, max = Infinity): number {
    const word = this.next(option);
    const value = numberOf(word);
    if (value >= min && value <= max) return value;
    throw refusal(`Bad arguments for ${option}: ${shown(word)} is no number from ${min} to ${max}`);
  }

  integer(option: string, min = 0, max = Number.MAX_SAFE_INTEGER): number {
    const value = this.number(option, min, max);
    if (Number.isInteger(value)) return value;
    throw refusal(`Bad arguments for ${option}: ${value} is no integer`);
  }

  /** One of these keywords, in upper case. */
  choice<const Choice extends string>(option: string, choices: readonly Choice[]): Choice {
    const word = this.next(option);
    const found = choices.find((choice) => choice === word.toUpperCase());
    if (found !== undefined) return found;
    throw refusal(`Bad arguments for ${option}: ${shown(word)} is not one of ${choices.join(", ")}`);
  }

  /** A count, and that many words. */
  counted(option: string): readonly ByteString[] {
    const count = this.integer(option, 0, Math.max(0, this.list.length - this.at - 1));
    this.at += count;
    return this.list.slice(this.at - count, this.at);
  }

  rest(): readonly ByteString[] {
    const rest = this.list.slice(this.at);
    this.at = this.list.length;
    return rest;
  }

  /** Calls the function of each option, until the words end or `last` comes. Refuses any other word by its name. */
  options(tables: OptionTable | readonly OptionTable[], last?: string): void {
    const all = Array.isArray(tables) ? (tables as readonly OptionTable[]) : [tables as OptionTable];
    while (!this.isOver) {
      const { keyword } = this;
      if (keyword === last) return;
      const word = this.next(keyword);
      const table = all.find((each) => Object.hasOwn(each, keyword));
      if (table === undefined) throw refusal(`Unknown or unsupported argument ${shown(word)}`);
      table[keyword]!(keyword);
    }
  }
}
