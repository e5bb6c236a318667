// A script that runs the commands in its arguments, and its model. Each argument is a step: a condition and a command, with commas
// between the words.
//
//   ALWAYS,HGET,h0,m1   THEN,SADD,e0,m1   ELSE,LPOP,l0
//
// THEN and ELSE test the reply of the last step that has run: nil and 0 are false. So a wrong read sends the script to other keys.
import { NIL, integer } from "./replies";

export const RUN_STEPS = [
  "local replies, isTrue = {}, true",
  "for at, step in ipairs(ARGV) do",
  "local words = {} for word in string.gmatch(step, '[^,]+') do words[#words + 1] = word end",
  "if words[1] == 'ALWAYS' or (words[1] == 'THEN') == isTrue then",
  "replies[at] = redis.pcall(unpack(words, 2)) isTrue = replies[at] ~= false and replies[at] ~= 0",
  "else replies[at] = 'skipped' end end",
  "return replies",
].join(" ");

export interface Step {
  readonly condition: "ALWAYS" | "THEN" | "ELSE";
  readonly words: readonly string[];
}

/** The steps may use other keys than the named ones. */
export function evalSteps(named: readonly string[], steps: readonly Step[]): string[] {
  const encoded = steps.map(({ condition, words }) => [condition, ...words].join());
  return ["EVAL", RUN_STEPS, String(named.length), ...named, ...encoded];
}

/** The inverse of `evalSteps`. */
export function stepsOf(command: readonly string[]): Step[] {
  return command.slice(3 + Number(command[2])).map((step) => {
    const [condition, ...words] = step.split(",") as [Step["condition"], ...string[]];
    return { condition, words };
  });
}

/** Joins the replies of the steps into one text. */
export function stepsText(replies: readonly string[]): string {
  return `(${replies.join("; ")})`;
}

export function runSteps(command: readonly string[], run: (words: readonly string[]) => string): string {
  let isTrue = true;
  const replies = stepsOf(command).map(({ condition, words }) => {
    if (condition !== "ALWAYS" && (condition === "THEN") !== isTrue) return "skipped";
    const reply = run(words);
    isTrue = reply !== NIL && reply !== integer(0);
    return reply;
  });
  return stepsText(replies);
}
