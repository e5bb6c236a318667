// Finds the region in AWS's variable and files, in the order of AWS's client. That client cannot be asked: without a region, it calls
// EC2's metadata service and then fails, although most other servers with S3's API need none.
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

export function configuredRegion(): string | undefined {
  const { AWS_REGION, AWS_PROFILE, AWS_CONFIG_FILE, AWS_SHARED_CREDENTIALS_FILE } = process.env;
  const profile = AWS_PROFILE || "default";
  const sections = [`profile ${profile}`, ...(profile === "default" ? [profile] : [])];
  return (
    AWS_REGION ||
    regionIn(AWS_SHARED_CREDENTIALS_FILE || "~/.aws/credentials", [profile]) ||
    regionIn(AWS_CONFIG_FILE || "~/.aws/config", sections)
  );
}

function regionIn(file: string, sections: readonly string[]): string | undefined {
  let [section, isNested] = ["", false];
  for (const whole of textOf(file).split("\n")) {
    const line = whole.replace(/(^|\s)[#;].*/s, "").trimEnd();
    const head = /^\s*\[(.*)\]$/.exec(line)?.[1];
    // The indented lines after a setting without a value, such as `s3 =`, belong to that setting.
    if (head !== undefined || /^\S/.test(line)) isNested = line.endsWith("=");
    if (head !== undefined) section = head.replace(/["']/g, "").trim().replace(/\s+/, " ");
    const region = /^\s*region\s*=\s*(\S+)$/.exec(line)?.[1];
    if (region !== undefined && !isNested && sections.includes(section)) return region;
  }
  return undefined;
}

/** Empty if the file cannot be read. AWS's client skips such a file, too. */
function textOf(file: string): string {
  try {
    return readFileSync(file.startsWith("~/") ? join(homedir(), file.slice(2)) : file, "utf8");
  } catch {
    return "";
  }
}
