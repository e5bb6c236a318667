// `npm run docs`: rewrites the generated tables of the manual, and the generated parts of the client library and of `start()`.
import { writeFileSync } from "node:fs";
import { CLIENT_SOURCE, clientSource } from "./client-source";
import { GENERATED_PAGES, currentText, pathOf } from "./generated-pages";
import { OPTION_TYPES, optionTypes } from "./option-types";

async function main(): Promise<void> {
  writeFileSync(CLIENT_SOURCE, clientSource());
  writeFileSync(OPTION_TYPES, optionTypes());
  for (const page of GENERATED_PAGES) writeFileSync(pathOf(page), await currentText(page));
}

void main();
