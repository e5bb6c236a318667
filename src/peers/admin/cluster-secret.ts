// The cluster secret as gRPC metadata. Calls of administration need it if the cluster has one.
import { createHash, timingSafeEqual } from "node:crypto";
import { Metadata } from "@grpc/grpc-js";
import { BasaltError } from "../../base/index";

export const SECRET_HEADER = "basalt-secret";
/** Tells the audit log that a call comes from the command line. */
export const CLIENT_HEADER = "basalt-client";
/** Tells the admin port which node a call is for. */
export const NODE_HEADER = "basalt-node";

/** gRPC sends other texts only in a different encoding, which people could not enter in their tools. */
export function isValidSecret(secret: string): boolean {
  return /^[!-~]([ -~]*[!-~])?$/.test(secret);
}

export function secretMetadata(secret: string): Metadata {
  const metadata = new Metadata();
  if (secret === "") return metadata;
  if (!isValidSecret(secret)) {
    throw new BasaltError("BAD_OPTION", "The cluster secret may contain only printable ASCII characters.");
  }
  metadata.set(SECRET_HEADER, secret);
  return metadata;
}

export function isAuthorized(metadata: Metadata, secret: string): boolean {
  const [given = ""] = metadata.get(SECRET_HEADER);
  return secret === "" || isSameSecret(String(given), secret);
}

/** Takes the same time wherever the secrets differ. */
export function isSameSecret(one: string, other: string): boolean {
  return timingSafeEqual(hashOf(one), hashOf(other));
}

function hashOf(secret: string): Buffer {
  return createHash("sha256").update(secret).digest();
}
