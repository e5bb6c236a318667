// Calls the DynamoDB port of a node, as a user with a password.
import { Refusal } from "../../tools/table-transfer/index";
import type { DynamoDbPort } from "../../tools/table-transfer/index";
import { ApiClient } from "./api-client";
import type { ApiClientOptions } from "./api-client";

export class DynamoDbClient extends ApiClient implements DynamoDbPort {
  constructor(options: ApiClientOptions) {
    super(options, "DynamoDB");
  }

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
