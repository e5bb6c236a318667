// The cases for strings, bits, HyperLogLogs, scripts and transactions.
import { alike } from "./recipes";
import type { Recipes } from "./recipes";

const SCRIPT = "return(redis.call('GET',KEYS[1]))";
const [LOAD_SCRIPT, LOAD_LIBRARY] = [`SCRIPT LOAD ${SCRIPT}`, "FUNCTION LOAD REPLACE {library}"];

export const STRINGS: Recipes = {
  string: {
    ...alike("get strlen", "NAME {key}"),
    ...alike("set getset setnx", "NAME {key} {value}"),
    "setnx new": "SETNX {new} {value}; DEL {new}",
    setex: "SETEX {key} 90000 {value}",
    psetex: "PSETEX {key} 90000000 {value}",
    getex: "GETEX {key} EX {rising}",
    getdel: "SET {new} {value}; GETDEL {new}",
    delex: "SET {new} {value}; DELEX {new} IFEQ {value}",
    digest: "DIGEST {key}",
    mget: "MGET {key} {other} {key} {other}",
    mset: "MSET {key} {value} {other} {value}",
    msetnx: "MSETNX {new} {value} {new}:b {value}; DEL {new} {new}:b",
    msetex: "MSETEX 2 {key} {value} {other} {value} EX 90000",
    getrange: "GETRANGE {key} 1 -2",
    substr: "SUBSTR {key} {index} {index}",
    setrange: "SETRANGE {key} {index} {coin}",
    // Its table has the square of the size.
    lcs: { request: "LCS {key} {other}", maxSize: 1000 },

    getbit: "GETBIT {key} {bit}",
    setbit: "SETBIT {key} {bit} {coin}",
    bitcount: "BITCOUNT {key}",
    bitpos: {
      before: "SETBIT {size}:sparse {last} 0; SETRANGE {size}:sparse {last} x",
      request: "BITPOS {size}:sparse 1",
    },
    bitfield: "BITFIELD {key} INCRBY u8 #{index} 1",
    bitfield_ro: "BITFIELD_RO {key} GET u8 #{index}",
    bitop: "BITOP XOR {key}:result {key} {other}",

    ...alike("eval eval_ro", `NAME ${SCRIPT} 1 {key}`),
    evalsha: { before: LOAD_SCRIPT, request: "EVALSHA {answer} 1 {key}" },
    evalsha_ro: { before: LOAD_SCRIPT, request: "EVALSHA_RO {answer} 1 {key}" },
    fcall: { before: LOAD_LIBRARY, request: "FCALL read 1 {key}" },
    fcall_ro: { before: LOAD_LIBRARY, request: "FCALL_RO read 1 {key}" },
    exec: "MULTI; SET {key} {value}; STRLEN {other}; EXEC",
  },
  growingString: { append: { request: "APPEND {key} x", renewal: "SET {key} {value}" } },
  counter: {
    ...alike("incr decr", "NAME {key}"),
    ...alike("incrby decrby", "NAME {key} 7"),
    increx: "INCREX {key} BYINT 7 EX 90000 ENX",
    incrbyfloat: "INCRBYFLOAT {key}:float 0.25",
    watch: "WATCH {key}; UNWATCH",
  },
  absent: alike("publish spublish", "NAME {key} {value}"),
  hyperLogLog: {
    pfadd: "PFADD {key} {member}",
    pfcount: "PFCOUNT {key}",
    "pfcount two": "PFCOUNT {key} {other}",
    pfmerge: "PFMERGE {key}:result {key} {other}",
    pfdebug: "PFDEBUG ENCODING {key}",
  },
};
