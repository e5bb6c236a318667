// Errors of scripts and functions.
import { createHash } from "node:crypto";
import type { ErrorText } from "./error-text";
import { NOT_INTEGER, each } from "./error-text";

const DIGEST = "0".repeat(40);

/** EVAL of a script without keys. */
function evaluated(text: string, ...scripts: readonly string[]): ErrorText[] {
  return scripts.map((script) => ({ request: ["EVAL", script, "0"], text }));
}

/** An error that Lua raises in the first line of a script. Redis names the script and the line. */
function raised(text: string, ...scripts: readonly string[]): ErrorText[] {
  return scripts.map((script) => {
    const digest = createHash("sha1").update(script).digest("hex");
    return { request: ["EVAL", script, "0"], text: `${text} script: ${digest}, on @user_script:1.` };
  });
}

function loaded(text: string, ...libraries: readonly string[]): ErrorText[] {
  return libraries.map((library) => ({ request: ["FUNCTION", "LOAD", library], text }));
}

/** The body of a library that registers a function with these arguments. */
function registering(words: string): string {
  return `#!lua name=lib\nredis.register_function${words}`;
}

const LIBRARY = registering("('f', function() end)").replace("lib", "known");
const LOADING = `FUNCTION LOAD REPLACE ${JSON.stringify(LIBRARY)}`;
const REGISTERING = "ERR Error registering functions: ";

const EVALUATION: readonly ErrorText[] = [
  ...each(NOT_INTEGER, 'EVAL "return 1" x'),
  ...each("ERR Number of keys can't be negative", 'EVAL "return 1" -1'),
  ...each(
    "ERR Number of keys can't be greater than number of args",
    'EVAL "return 1" 1',
    `EVALSHA ${DIGEST} 2 a`,
  ),
  ...each(
    "NOSCRIPT No matching script. Please use EVAL.",
    "EVALSHA abc 0",
    "EVALSHA abc x",
    `EVALSHA_RO ${DIGEST} 0`,
  ),
  ...evaluated("ERR Invalid script shebang", "#!lua"),
  ...evaluated("ERR Unexpected engine in script shebang: #!js", "#!js\nreturn 1"),
  ...evaluated("ERR Unknown lua shebang option: name=x", "#!lua name=x\nreturn 1"),
  ...evaluated("ERR Unexpected flag in script shebang: foo", "#!lua flags=foo\nreturn 1"),
  {
    request: ["EVAL_RO", "#!lua\nreturn 1", "0"],
    text: "ERR Can not execute a script with write flag using *_ro command.",
  },
  ...evaluated(
    "ERR Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'",
    "return 1 +",
  ),
  ...each("ERR SCRIPT FLUSH only support SYNC|ASYNC option", "SCRIPT FLUSH FOO"),
  ...each("ERR Use SCRIPT DEBUG YES/SYNC/NO", "SCRIPT DEBUG FOO"),
  ...each("NOTBUSY No scripts in execution right now.", "SCRIPT KILL", "FUNCTION KILL"),
  ...each("ERR unknown subcommand 'FOO'. Try SCRIPT HELP.", "SCRIPT FOO"),
];

const LIBRARIES: readonly ErrorText[] = [
  ...each("ERR Function not found", "FCALL nosuch 0", "FCALL_RO nosuch 0"),
  { request: "FCALL f x", before: [LOADING], text: "ERR Bad number of keys provided" },
  { request: ["FUNCTION", "LOAD", LIBRARY], before: [LOADING], text: "ERR Library 'known' already exists" },
  {
    request: ["FUNCTION", "LOAD", LIBRARY.replace("known", "other")],
    before: [LOADING],
    text: "ERR Function f already exists",
  },
  ...each("ERR Unknown option given: FOO", "FUNCTION LOAD FOO x"),
  ...each("ERR library name argument was not given", "FUNCTION LIST LIBRARYNAME"),
  ...each("ERR Library not found", "FUNCTION DELETE nosuch"),
  ...each("ERR FUNCTION FLUSH only supports SYNC|ASYNC option", "FUNCTION FLUSH FOO"),
  ...each("ERR Unknown argument FOO", "FUNCTION LIST FOO"),
  ...each("ERR unknown subcommand 'FOO'. Try FUNCTION HELP.", "FUNCTION FOO"),
  ...loaded("ERR Missing library metadata", "return 1", ""),
  ...loaded("ERR Invalid library metadata", "#!lua name=lib"),
  ...loaded("ERR Engine 'js' not found", "#!js name=lib\n"),
  ...loaded("ERR Invalid metadata value given: foo=1", "#!lua foo=1\n"),
  ...loaded("ERR Invalid metadata value, name argument was given multiple times", "#!lua name=a name=b\n"),
  ...loaded("ERR Library name was not given", "#!lua\nreturn 1"),
  ...loaded("ERR No functions registered", "#!lua name=lib\nreturn 1"),
  ...loaded(
    `${REGISTERING}ERR unknown flag given`,
    registering("{function_name='f', callback=function() end, flags={'x'}}"),
  ),
];

const CALLS: readonly ErrorText[] = [
  ...raised("ERR Please specify at least one argument for this redis lib call", "redis.call()"),
  ...raised("ERR Lua redis lib command arguments must be strings or integers", "redis.call({})"),
  ...raised("ERR Unknown Redis command called from script", "redis.call('nosuch')"),
  ...raised("ERR Wrong number of args calling Redis command from script", "redis.call('get')"),
  ...raised("ERR This Redis command is not allowed from script", "redis.call('multi')"),
  ...raised("ERR redis.log() requires two arguments or more.", "redis.log(1)"),
  ...raised("ERR First argument must be a number (log level).", "redis.log('x', 'y')"),
  ...raised("ERR Invalid log level.", "redis.log(4, 'y')"),
  ...raised("ERR wrong number of arguments", "redis.sha1hex()"),
  ...raised("ERR redis.setresp() requires one argument.", "redis.setresp()"),
  ...raised("ERR RESP version must be 2 or 3.", "redis.setresp(4)"),
  ...raised("ERR Invalid command passed to redis.acl_check_cmd()", "redis.acl_check_cmd('nosuch')"),
  ...raised("ERR redis.set_repl() requires one argument.", "redis.set_repl()"),
  ...raised("ERR Write commands are not allowed from read-only scripts.", "redis.call('set', 'a', 'b')").map(
    (error) => ({ ...error, request: ["EVAL_RO", ...(error.request as readonly string[]).slice(1)] }),
  ),
];

export const SCRIPT_ERRORS: readonly ErrorText[] = [...EVALUATION, ...CALLS, ...LIBRARIES];
