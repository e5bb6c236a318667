// `npm run docs`: rewrites the generated tables of the manual, and the generated part of the client library.
import { writeFileSync } from "node:fs";
import { CLIENT_SOURCE, clientSource } from "./client-source";
import { GENERATED_PAGES, currentText, pathOf } from "./generated-pages";

async function main(): Promise<void> {
  writeFileSync(CLIENT_SOURCE, clientSource());
  for (const page of GENERATED_PAGES) writeFileSync(pathOf(page), await currentText(page));
}

void main();
