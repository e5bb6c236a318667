// The table of commands for JSON documents.
import type { Steps } from "../../../../database/kv/index";
import type { Evaluation } from "../../table/command";
import type { DataContext } from "../../table/data-context";
import { Access, Flags, evaluated, inModule, key, keyRange } from "../../table/rows";
import { container } from "../introspection/containers";
import { withRefusals } from "../refusals";
import {
  appendToString,
  calculating,
  inserting,
  integerPower,
  popFromArray,
  toggle,
  trimArray,
} from "./changes";
import {
  arrayLength,
  indexInArray,
  objectLength,
  objectNames,
  sizeOfValues,
  stringLength,
  typeOfValues,
  valuesAsReplies,
} from "./inspections";
import { getShortDocument, getTexts, getTextsOfKeys } from "./texts";
import { clearValues, deleteValues, mergeValue, setShortDocument, setValue, setValues } from "./whole-values";

const READ = key(Access.read);
const UPDATE = key(Access.modify);

function writing(run: (context: DataContext) => Steps): Evaluation<DataContext> {
  return { run: withRefusals(run), preparesWrite: true };
}

const MODULE = { group: "json", category: "json" };

export const JSON_COMMANDS = inModule<DataContext>(MODULE, [
  evaluated("json.get", -2, Flags.read, READ, { run: withRefusals(getTexts), short: getShortDocument }),
  evaluated("json.mget", -3, Flags.read, keyRange(Access.read, 1, -2), withRefusals(getTextsOfKeys)),
  evaluated("json.set", -4, Flags.add, key(Access.update), {
    ...writing(setValue),
    short: setShortDocument,
  }),
  evaluated("json.mset", -4, Flags.add, keyRange(Access.update, 1, -1, 3), writing(setValues)),
  evaluated("json.merge", 4, Flags.add, key(Access.update), writing(mergeValue)),
  evaluated("json.del", -2, Flags.write, key(Access.delete), writing(deleteValues)),
  evaluated("json.forget", -2, Flags.write, key(Access.delete), writing(deleteValues)),
  evaluated("json.clear", -2, Flags.write, key(Access.delete), writing(clearValues)),
  evaluated("json.type", -2, Flags.read, READ, withRefusals(typeOfValues)),
  evaluated("json.resp", -2, Flags.read, READ, withRefusals(valuesAsReplies)),
  evaluated(
    "json.numincrby",
    4,
    Flags.add,
    UPDATE,
    writing(
      calculating(
        (a, b) => a + b,
        (a, b) => a + b,
      ),
    ),
  ),
  evaluated("json.numpowby", 4, Flags.add, UPDATE, writing(calculating(Math.pow, integerPower))),
  evaluated(
    "json.nummultby",
    4,
    Flags.add,
    UPDATE,
    writing(
      calculating(
        (a, b) => a * b,
        (a, b) => a * b,
      ),
    ),
  ),
  evaluated("json.toggle", 3, Flags.write, UPDATE, writing(toggle)),
  evaluated("json.strappend", -3, Flags.add, UPDATE, writing(appendToString)),
  evaluated("json.strlen", -2, Flags.read, READ, withRefusals(stringLength)),
  evaluated("json.arrappend", -4, Flags.add, UPDATE, writing(inserting(false))),
  evaluated("json.arrinsert", -5, Flags.add, UPDATE, writing(inserting(true))),
  evaluated("json.arrpop", -2, Flags.write, key(Access.take), writing(popFromArray)),
  evaluated("json.arrtrim", 5, Flags.write, key(Access.take), writing(trimArray)),
  evaluated("json.arrindex", -4, Flags.read, READ, withRefusals(indexInArray)),
  evaluated("json.arrlen", -2, Flags.read, READ, withRefusals(arrayLength)),
  evaluated("json.objkeys", -2, Flags.read, READ, withRefusals(objectNames)),
  evaluated("json.objlen", -2, Flags.read, READ, withRefusals(objectLength)),
  container<DataContext>("json.debug", [
    evaluated("memory", -3, Flags.read, key(Access.read, 2), withRefusals(sizeOfValues)),
  ]),
]);
