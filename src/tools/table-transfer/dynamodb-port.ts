// The DynamoDB port of a node, as a transfer calls it.
import { BasaltError } from "../../base/primitives/index";

/** An error of the DynamoDB API. */
export class Refusal extends BasaltError {
  constructor(
    /** Such as "ValidationException". */
    readonly type: string,
    message: string,
  ) {
    super("REFUSED", message);
  }
}

export interface DynamoDbPort {
  /** `target` is such as "DynamoDB_20120810.PutItem". Throws BasaltError UNREACHABLE, or a `Refusal`. */
  call<Reply>(target: string, body: object): Promise<Reply>;
}
