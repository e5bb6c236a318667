import { createHash } from "node:crypto";
import type { ByteString } from "../../../base/index";

/** In hexadecimal digits. */
export function sha1Of(bytes: Uint8Array): ByteString {
  return createHash("sha1").update(bytes).digest("hex");
}
