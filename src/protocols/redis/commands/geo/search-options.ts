// Parses GEOSEARCH, GEOSEARCHSTORE, GEORADIUS and GEORADIUSBYMEMBER. The older commands have the center and the radius at
// fixed places, and take the target as an option.
import { notReady } from "../../../../database/kv/index";
import type { NotReady } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_ANY_WITHOUT_COUNT,
  ERR_BOX_HEIGHT,
  ERR_BOX_NEGATIVE,
  ERR_BOX_WIDTH,
  ERR_COUNT_POSITIVE,
  ERR_NOT_FLOAT,
  ERR_NOT_INTEGER,
  ERR_NO_SUCH_PLACE,
  ERR_RADIUS,
  ERR_RADIUS_NEGATIVE,
  ERR_SYNTAX,
  ERR_UNIT,
  centerMissing,
  invalidPosition,
  shapeMissing,
  storesNoFields,
} from "../../errors";
import { scoreOf } from "../sorted-sets/scores";
import type { SortedSetView } from "../sorted-sets/sorted-set-view";
import { METERS_PER_UNIT } from "./distances";
import type { Position } from "./distances";
import { isOnGrid, positionOf } from "./grid";
import type { SearchArea } from "./search-area";

/** The options that follow from the name of a command. */
export interface SearchForm {
  /** Where the center is; undefined if it is an option, as in GEOSEARCH. */
  readonly center?: "position" | "member";
  readonly keyAt: number;
  /** The position of a target that is always given. */
  readonly targetAt?: number;
  /** Whether STORE and STOREDIST with a target are options. */
  readonly mayStore?: boolean;
}

export interface Search {
  /** Undefined if the sorted set does not exist. */
  readonly area: SearchArea | undefined;
  readonly metersPerUnit: number;
  readonly withPosition: boolean;
  readonly withDistance: boolean;
  readonly withHash: boolean;
  readonly order: "asc" | "desc" | undefined;
  /** Infinity for all. */
  readonly count: number;
  /** Whether any `count` places do, instead of the nearest ones. */
  readonly any: boolean;
  readonly targetAt: number | undefined;
  readonly storesDistances: boolean;
}

type Shape = Omit<SearchArea, "center">;

/** The position in the arguments `at` and `at + 1`, or the error to reply with. */
export function positionAt(args: Arguments, at: number): Position | string {
  const [longitude, latitude] = [args.float(at), args.float(at + 1)];
  if (longitude === undefined || latitude === undefined) return ERR_NOT_FLOAT;
  const position = { longitude, latitude };
  return isOnGrid(position) ? position : invalidPosition(longitude, latitude);
}

/** The meters in the unit of an argument. */
export function unitAt(args: Arguments, at: number): number | undefined {
  return METERS_PER_UNIT.find(([unit]) => args.isWord(at, unit))?.[1];
}

/** `set` is null if the sorted set does not exist. */
export class SearchParser {
  private at: number;
  private center: Position | undefined;
  private shape: Shape | undefined;
  private metersPerUnit = 1;
  private count = Infinity;
  private order: Search["order"];
  private targetAt: number | undefined;
  private readonly given = new Set<string>();

  constructor(
    private readonly args: Arguments,
    private readonly form: SearchForm,
    private readonly set: SortedSetView | null,
  ) {
    this.at = form.keyAt + 1;
    this.targetAt = form.targetAt;
  }

  /** Returns the error to reply with if the search is wrong. */
  parse(): Search | string | NotReady {
    const { args, form, given } = this;
    let error = form.center === undefined ? undefined : this.fixedArea(form.center);
    while (error === undefined && this.at < args.count) error = this.option();
    if (error !== undefined) return error;
    const withPosition = given.has("WITHCOORD");
    const withDistance = given.has("WITHDIST");
    const withHash = given.has("WITHHASH");
    const isSearch = form.center === undefined;
    if (this.targetAt !== undefined && (withPosition || withDistance || withHash)) {
      return storesNoFields(isSearch ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    }
    if (isSearch && !given.has("FROM")) return centerMissing(args.string(0));
    if (isSearch && !given.has("BY")) return shapeMissing(args.string(0));
    const any = given.has("ANY");
    if (any && this.count === Infinity) return ERR_ANY_WITHOUT_COUNT;
    const { center, shape, count, metersPerUnit, targetAt } = this;
    // The nearest places come first if their number is limited.
    const order = this.order ?? (count < Infinity && !any ? "asc" : undefined);
    return {
      area: center === undefined || shape === undefined ? undefined : { center, ...shape },
      metersPerUnit,
      withPosition,
      withDistance,
      withHash,
      order,
      count,
      any,
      targetAt,
      storesDistances: given.has("STOREDIST"),
    };
  }

  /** Parses the center and the radius of the older commands. */
  private fixedArea(center: "position" | "member"): string | NotReady | undefined {
    // Without a sorted set, Redis does not even look at the radius around a member.
    if (center === "member" && this.set === null) {
      this.at += 3;
      return undefined;
    }
    return (center === "member" ? this.fromMember() : this.fromPosition()) ?? this.circle();
  }

  /** Parses one option with its values. Returns the error if it is wrong. */
  private option(): string | NotReady | undefined {
    const { args, form, given } = this;
    const word = OPTIONS.find((option) => args.isWord(this.at, option));
    const values = args.count - ++this.at;
    const isSearch = form.center === undefined;
    const isNew = (kind: string): boolean => isSearch && (!given.has(kind) || given.has(word!));
    switch (word) {
      case "WITHCOORD":
      case "WITHDIST":
      case "WITHHASH":
      case "ANY":
        given.add(word);
        return undefined;
      case "ASC":
      case "DESC":
        this.order = word === "ASC" ? "asc" : "desc";
        return undefined;
      case "COUNT":
        return values < 1 ? ERR_SYNTAX : this.limit();
      case "STORE":
      case "STOREDIST":
        return this.target(word, values);
      case "FROMMEMBER":
      case "FROMLONLAT":
        if (!isNew("FROM") || values < (word === "FROMMEMBER" ? 1 : 2)) return ERR_SYNTAX;
        given.add("FROM").add(word);
        return word === "FROMMEMBER" ? this.fromMember() : this.fromPosition();
      case "BYRADIUS":
      case "BYBOX":
        if (!isNew("BY") || values < (word === "BYRADIUS" ? 2 : 3)) return ERR_SYNTAX;
        given.add("BY").add(word);
        return word === "BYRADIUS" ? this.circle() : this.box();
      default:
        return ERR_SYNTAX;
    }
  }

  private limit(): string | undefined {
    const count = this.args.bigInteger(this.at++);
    if (count === undefined) return ERR_NOT_INTEGER;
    if (count <= 0n) return ERR_COUNT_POSITIVE;
    this.count = Number(count);
    return undefined;
  }

  /** STORE key, STOREDIST key, or the STOREDIST of GEOSEARCHSTORE, which has its target already. */
  private target(word: "STORE" | "STOREDIST", values: number): string | undefined {
    const { form, given } = this;
    if (form.targetAt === undefined) {
      if (form.mayStore !== true || values < 1) return ERR_SYNTAX;
      this.targetAt = this.at++;
      given.delete("STOREDIST");
    } else if (word === "STORE") {
      return ERR_SYNTAX;
    }
    given.add(word);
    return undefined;
  }

  private fromMember(): string | NotReady | undefined {
    const member = this.args.string(this.at++);
    if (this.set === null) return undefined;
    const score = this.set.scoreOf(member);
    if (score === notReady) return notReady;
    if (score === null) return ERR_NO_SUCH_PLACE;
    this.center = positionOf(scoreOf(score));
    return undefined;
  }

  private fromPosition(): string | undefined {
    const position = positionAt(this.args, this.at);
    this.at += 2;
    if (typeof position === "string") return position;
    this.center = position;
    return undefined;
  }

  private circle(): string | undefined {
    const { args, at } = this;
    this.at += 2;
    const radius = args.float(at);
    if (radius === undefined) return ERR_RADIUS;
    if (radius < 0) return ERR_RADIUS_NEGATIVE;
    const meters = unitAt(args, at + 1);
    if (meters === undefined) return ERR_UNIT;
    const reachM = radius * meters;
    this.metersPerUnit = meters;
    this.shape = { isCircle: true, halfWidthM: reachM, halfHeightM: reachM, reachM };
    return undefined;
  }

  private box(): string | undefined {
    const { args, at } = this;
    this.at += 3;
    const [width, height] = [args.float(at), args.float(at + 1)];
    if (width === undefined) return ERR_BOX_WIDTH;
    if (height === undefined) return ERR_BOX_HEIGHT;
    if (width < 0 || height < 0) return ERR_BOX_NEGATIVE;
    const meters = unitAt(args, at + 2);
    if (meters === undefined) return ERR_UNIT;
    const reach = Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2));
    this.metersPerUnit = meters;
    this.shape = {
      isCircle: false,
      halfWidthM: meters * (width / 2),
      halfHeightM: meters * (height / 2),
      reachM: reach * meters,
    };
    return undefined;
  }
}

const OPTIONS = [
  "WITHCOORD",
  "WITHDIST",
  "WITHHASH",
  "ASC",
  "DESC",
  "COUNT",
  "ANY",
  "STORE",
  "STOREDIST",
  "FROMMEMBER",
  "FROMLONLAT",
  "BYRADIUS",
  "BYBOX",
] as const;
