// Inputs and outputs of operations travel between nodes as format u8 (1) ‖ JSON. So their types are formats: add optional fields, but change none.
import { BasaltError } from "../../../base/primitives/index";
import type { Codec } from "./operation";

const FORMAT = 1;

function encode(message: unknown): Buffer {
  return Buffer.from(String.fromCharCode(FORMAT) + JSON.stringify(message));
}

function decode(bytes: Buffer): unknown {
  if (bytes[0] !== FORMAT)
    throw new BasaltError("CORRUPT_MESSAGE", "A message of another node has an unknown format.");
  return JSON.parse(bytes.toString("utf8", 1));
}

export function jsonCodec<In, Out>(): Codec<In, Out> {
  return {
    encodeInput: encode,
    decodeInput: (bytes) => decode(bytes) as In,
    encodeOutput: encode,
    decodeOutput: (bytes) => decode(bytes) as Out,
  };
}
