// Calls the DynamoDB port of a node, as a user with a password.
import { BasaltError } from "../../base/index";
import { ApiClient } from "./api-client";
import type { ApiClientOptions } from "./api-client";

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

export class DynamoDbClient extends ApiClient {
  constructor(options: ApiClientOptions) {
    super(options, "DynamoDB");
  }

  /** `target` is such as "DynamoDB_20120810.PutItem". Throws BasaltError UNREACHABLE, or a `Refusal`. */
  async call<Reply>(target: string, body: object): Promise<Reply> {
    const headers = { "content-type": "application/x-amz-json-1.0", "x-amz-target": target };
    const { status, reply } = await this.post("", headers, body);
    if (status === 200) return reply as Reply;
    const { __type, message } = reply as { readonly __type?: string; readonly message?: string };
    throw new Refusal(
      __type?.split("#")[1] ?? "",
      message ?? `${this.url.origin} has answered with status ${status}.`,
    );
  }
}
