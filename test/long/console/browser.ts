// Headless Chromium for the console's tests. It can reach only this machine.
//
//    BASALT_CHROMIUM=path       another browser than the `chromium` on the PATH
//    BASALT_SCREENSHOTS=folder  keeps a picture of every page that `inspect` sees
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { chromium } from "playwright-core";
import type { Browser, Locator, Page } from "playwright-core";

const WIDE = { width: 1360, height: 860 };
const NARROW = { width: 375, height: 760 };
const WAIT_MS = 30_000;
/** For charts, which follow a new size in the next frame. */
const SETTLE_MS = 120;

/** The texts that their element cuts off. */
const CLIPPED = `[...document.querySelectorAll("body *")]
  .filter((each) => getComputedStyle(each).overflowX === "hidden" && each.scrollWidth > each.clientWidth + 1)
  .map((each) => each.textContent.slice(0, 80))
  .filter(Boolean)`;

export function launchBrowser(): Promise<Browser> {
  const onPath = spawnSync("sh", ["-c", "command -v chromium"], { encoding: "utf8" }).stdout.trim();
  const executablePath = process.env["BASALT_CHROMIUM"] ?? onPath;
  if (executablePath === "") throw new Error("This test needs Chromium: sudo apt-get install chromium");
  const args = [
    "--disable-gpu",
    "--disable-quic",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ];
  return chromium.launch({ executablePath, args });
}

/** One browser tab with the console. */
export class Tab {
  /** Exceptions, breaches of the content security policy, and requests to other origins. */
  readonly faults: string[] = [];

  private constructor(readonly page: Page) {}

  static async open(browser: Browser, port: number): Promise<Tab> {
    const origin = `http://127.0.0.1:${port}/`;
    const page = await browser.newPage({ viewport: WIDE, reducedMotion: "reduce" });
    const tab = new Tab(page);
    page.setDefaultTimeout(WAIT_MS);
    page.on("pageerror", (error) => tab.faults.push(String(error.stack)));
    page.on(
      "request",
      (request) => void (request.url().startsWith(origin) || tab.faults.push(request.url())),
    );
    page.on("console", (message) => {
      // The browser logs each refused call, which tests provoke.
      if (message.type() === "error" && !message.text().startsWith("Failed to load"))
        tab.faults.push(message.text());
    });
    await page.goto(origin);
    return tab;
  }

  async logIn(user: string, password: string): Promise<void> {
    await this.page.getByLabel("User").fill(user);
    await this.page.getByLabel("Password").fill(password);
    await this.page.keyboard.press("Enter");
  }

  async follow(...links: string[]): Promise<void> {
    for (const name of links) await this.page.getByRole("navigation").getByRole("link", { name }).click();
  }

  button(name: string): Locator {
    return this.page.getByRole("button", { name, exact: true });
  }

  card(name: string): Locator {
    return this.page.getByRole("region", { name, exact: true });
  }

  sees(text: string | RegExp, within: Locator | Page = this.page): Promise<void> {
    return within.getByText(text).first().waitFor();
  }

  /** Presses a button, fills in the dialog's fields by their labels, and confirms. */
  async change(button: string, fields: Readonly<Record<string, string>> = {}): Promise<void> {
    await this.button(button).click();
    const form = this.page.locator("dialog form");
    for (const [label, value] of Object.entries(fields))
      await form.getByLabel(label, { exact: true }).fill(value);
    await form.getByRole("button").last().click();
  }

  /** Checks that the page fits a narrow window and a wide one without clipping text, and that its colours follow the system's theme. */
  async inspect(name: string): Promise<void> {
    const folder = process.env["BASALT_SCREENSHOTS"];
    const grounds = new Set<unknown>();
    const looks = [
      ["narrow", NARROW, "light"],
      ["dark", WIDE, "dark"],
      ["light", WIDE, "light"],
    ] as const;
    for (const [look, size, colorScheme] of looks) {
      await this.page.setViewportSize(size);
      await this.page.emulateMedia({ colorScheme });
      await this.page.waitForTimeout(SETTLE_MS);
      if (folder !== undefined)
        await this.page.screenshot({ path: join(folder, `${name}-${look}.png`), fullPage: true });
      expect([name, await this.page.evaluate("document.documentElement.scrollWidth")]).toEqual([
        name,
        size.width,
      ]);
      expect([name, look, await this.page.evaluate(CLIPPED)]).toEqual([name, look, []]);
      grounds.add(await this.page.evaluate("getComputedStyle(document.body).backgroundColor"));
    }
    expect([grounds.size, this.faults]).toEqual([2, []]);
  }
}
