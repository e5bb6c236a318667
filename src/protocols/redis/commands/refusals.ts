// A command that finds bad input deep inside its work may throw a refusal, which becomes its reply. It must not have written or replied before.
import { BasaltError } from "../../../base/primitives/index";
import type { Steps } from "../../../database/kv/index";
import type { Arguments } from "../../../formats/resp/index";
import type { DataContext, DataFunction } from "../table/data-context";

const CODES: readonly string[] = ["ERR", "WRONGTYPE"];
/** Redis sends the errors of these two types without a code, and clients compare their whole text. */
const WITHOUT_CODE = /^(?:CMS|TopK): /;

export function refusal(message: string, code: "ERR" | "WRONGTYPE" = "ERR"): BasaltError {
  return new BasaltError(code, message);
}

/** The reply for a refusal or a JsonError. Any other error is thrown again. */
export function replyOfRefusal(error: unknown): string {
  if (!(error instanceof BasaltError) || !CODES.includes(error.code)) throw error;
  return WITHOUT_CODE.test(error.message) ? error.message : `${error.code} ${error.message}`;
}

export function withRefusals(run: (context: DataContext) => Steps): DataFunction {
  return function* (context) {
    try {
      yield* run(context);
    } catch (error) {
      context.reply.error(replyOfRefusal(error));
    }
  };
}

export function checkArity({ count }: Arguments, most: number): void {
  if (count > most) throw refusal("syntax error");
}
