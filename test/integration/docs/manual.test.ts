// Keeps the manual current. test/long/manual.test.ts runs its commands.
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { REPOSITORY } from "../../support/processes/basalt-process";
import { GENERATED_PAGES, currentText, pathOf } from "./generated-pages";
import { runCommands } from "./page-commands";

test.each(GENERATED_PAGES)("the tables of %s are current; `npm run docs` rewrites them", async (page) => {
  expect(readFileSync(pathOf(page), "utf8")).toBe(await currentText(page));
});

test("the README has at most 900 words, and the index links to every page of the manual", () => {
  const readme = readFileSync(join(REPOSITORY, "README.md"), "utf8");
  expect(readme.trim().split(/\s+/).length).toBeLessThanOrEqual(900);
  const index = readFileSync(pathOf("README.md"), "utf8");
  const pages = readdirSync(join(REPOSITORY, "docs")).filter((name) => name.endsWith(".md"));
  expect(pages.filter((page) => !index.includes(`(${page})`))).toEqual(["README.md"]);
});

test("a page fails if one of its commands fails, or prints something else than the page says", async () => {
  const page = (commands: string): string => `Text.\n\n\`\`\`sh\n${commands}\n\`\`\`\n`;
  await expect(runCommands(page("echo one    # prints: one\necho two"))).resolves.toContain("two");
  await expect(runCommands(page("echo one    # prints: two\necho two"))).rejects.toThrow("printed: one");
  await expect(runCommands(page("false\necho two"))).rejects.toThrow("failed: false");
  await expect(runCommands("Text.")).rejects.toThrow("no commands");
});
