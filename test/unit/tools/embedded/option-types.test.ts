// The generated part of the package's types.
import { readFileSync } from "node:fs";
import { OPTION_TYPES, optionTypes } from "../../../integration/docs/option-types";

test("the types of start() have the current options of serve. If not, run `npm run docs`", () => {
  expect(readFileSync(OPTION_TYPES, "utf8")).toBe(optionTypes());
});
