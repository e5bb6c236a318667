// The list of all commands.
import type { CommandSpec } from "../table/context";
import { ACL_COMMANDS } from "./access/acl";
import { BIT_FIELD_COMMANDS } from "./bits/bit-fields";
import { BIT_OPERATION_COMMANDS } from "./bits/bit-operations";
import { BITMAP_COMMANDS } from "./bits/bitmaps";
import { AUTHENTICATION_COMMANDS } from "./clients/authentication";
import { CLIENT_COMMANDS } from "./clients/client";
import { ACKNOWLEDGEMENT_COMMANDS } from "./cluster/acknowledgements";
import { CLUSTER_COMMANDS } from "./cluster/cluster";
import { FAILOVER_COMMANDS } from "./cluster/failover";
import { READ_MODE_COMMANDS } from "./cluster/read-mode";
import { REPLICATION_COMMANDS } from "./cluster/replication";
import { SENTINEL_COMMANDS } from "./cluster/sentinel";
import { CONFIG_COMMANDS } from "./server/config";
import { CONNECTION_COMMANDS } from "./clients/connection-commands";
import { COUNTER_COMMANDS } from "./strings/counters";
import { DEBUG_COMMANDS } from "./server/debug";
import { EXPIRY_COMMANDS } from "./keys/expiry";
import { FIELD_EXPIRY_COMMANDS } from "./hashes/field-expiry";
import { TIMED_FIELD_COMMANDS } from "./hashes/timed-fields";
import { HASH_CONTENT_COMMANDS } from "./hashes/hash-contents";
import { HASH_COUNTER_COMMANDS } from "./hashes/hash-counters";
import { HASH_RANDOM_COMMANDS } from "./hashes/hash-random";
import { HASH_SCAN_COMMANDS } from "./hashes/hash-scan";
import { HASH_COMMANDS } from "./hashes/hashes";
import { SORT_COMMANDS } from "./sorting/sort";
import { SET_CONTENT_COMMANDS } from "./sets/set-contents";
import { SET_OPERATION_COMMANDS } from "./sets/set-operations";
import { SET_RANDOM_COMMANDS } from "./sets/set-random";
import { SET_COMMANDS } from "./sets/sets";
import { HYPERLOGLOG_COMMANDS } from "./hyperloglogs/hyperloglogs";
import { BLOCKING_LIST_COMMANDS } from "./lists/blocking-lists";
import { LIST_CHANGE_COMMANDS } from "./lists/list-changes";
import { LIST_MOVE_COMMANDS } from "./lists/list-moves";
import { LIST_RANGE_COMMANDS } from "./lists/list-ranges";
import { LIST_COMMANDS } from "./lists/lists";
import { INTROSPECTION_COMMANDS } from "./introspection/introspection";
import { KEY_TRANSFER_COMMANDS } from "./keys/key-transfer";
import { KEY_COMMANDS } from "./keys/keys";
import { KEYSPACE_COMMANDS } from "./keyspace/keyspace";
import { LATENCY_COMMANDS } from "./server/latency";
import { MEMORY_COMMANDS } from "./server/memory";
import { PERSISTENCE_COMMANDS } from "./server/persistence";
import { DUMP_COMMANDS } from "./serialization/dump";
import { RESTORE_COMMANDS } from "./serialization/restore";
import { SYNC_COMMANDS } from "./serialization/sync";
import { SERVER_COMMANDS } from "./server/server-commands";
import { SCRIPT_EVALUATION_COMMANDS } from "./scripts/evaluation";
import { FUNCTION_COMMANDS } from "./scripts/functions";
import { SCRIPT_COMMANDS } from "./scripts/script";
import { SLOWLOG_COMMANDS } from "./server/slowlog";
import { OBJECT_COMMANDS } from "./keys/object";
import { RANDOM_KEY_COMMANDS } from "./keyspace/random-key";
import { SCAN_COMMANDS } from "./keyspace/scan";
import { GEO_COMMANDS } from "./geo/index";
import { SORTED_SET_COMMANDS } from "./sorted-sets/index";
import { LCS_COMMANDS } from "./strings/lcs";
import { MODULE_COMMANDS } from "./server/modules";
import { MONITOR_COMMANDS } from "./clients/monitor";
import { PUBSUB_COMMANDS } from "./clients/pubsub";
import { STREAM_COMMANDS } from "./streams/index";
import { STRING_ENDING_COMMANDS } from "./strings/string-endings";
import { STRING_PAIR_COMMANDS } from "./strings/string-pairs";
import { STRING_RANGE_COMMANDS } from "./strings/string-ranges";
import { STRING_COMMANDS } from "./strings/strings";
import { TRANSACTION_COMMANDS } from "./transactions/transactions";

export const ALL_COMMANDS: readonly CommandSpec[] = [
  ...STRING_COMMANDS,
  ...STRING_PAIR_COMMANDS,
  ...STRING_ENDING_COMMANDS,
  ...STRING_RANGE_COMMANDS,
  ...LCS_COMMANDS,
  ...BITMAP_COMMANDS,
  ...BIT_FIELD_COMMANDS,
  ...BIT_OPERATION_COMMANDS,
  ...HYPERLOGLOG_COMMANDS,
  ...COUNTER_COMMANDS,
  ...HASH_COMMANDS,
  ...SORTED_SET_COMMANDS,
  ...HASH_COUNTER_COMMANDS,
  ...HASH_CONTENT_COMMANDS,
  ...HASH_RANDOM_COMMANDS,
  ...FIELD_EXPIRY_COMMANDS,
  ...TIMED_FIELD_COMMANDS,
  ...GEO_COMMANDS,
  ...SET_COMMANDS,
  ...SET_CONTENT_COMMANDS,
  ...SET_OPERATION_COMMANDS,
  ...SET_RANDOM_COMMANDS,
  ...LIST_COMMANDS,
  ...LIST_RANGE_COMMANDS,
  ...LIST_CHANGE_COMMANDS,
  ...LIST_MOVE_COMMANDS,
  ...BLOCKING_LIST_COMMANDS,
  ...SORT_COMMANDS,
  ...STREAM_COMMANDS,
  ...KEY_COMMANDS,
  ...EXPIRY_COMMANDS,
  ...KEYSPACE_COMMANDS,
  ...SCAN_COMMANDS,
  ...HASH_SCAN_COMMANDS,
  ...KEY_TRANSFER_COMMANDS,
  ...RANDOM_KEY_COMMANDS,
  ...DUMP_COMMANDS,
  ...RESTORE_COMMANDS,
  ...SYNC_COMMANDS,
  ...OBJECT_COMMANDS,
  ...MEMORY_COMMANDS,
  ...CONNECTION_COMMANDS,
  ...CLIENT_COMMANDS,
  ...INTROSPECTION_COMMANDS,
  ...SERVER_COMMANDS,
  ...REPLICATION_COMMANDS,
  ...FAILOVER_COMMANDS,
  ...ACKNOWLEDGEMENT_COMMANDS,
  ...CLUSTER_COMMANDS,
  ...READ_MODE_COMMANDS,
  ...SENTINEL_COMMANDS,
  ...CONFIG_COMMANDS,
  ...PERSISTENCE_COMMANDS,
  ...MODULE_COMMANDS,
  ...SLOWLOG_COMMANDS,
  ...LATENCY_COMMANDS,
  ...DEBUG_COMMANDS,
  ...TRANSACTION_COMMANDS,
  ...SCRIPT_EVALUATION_COMMANDS,
  ...SCRIPT_COMMANDS,
  ...FUNCTION_COMMANDS,
  ...AUTHENTICATION_COMMANDS,
  ...ACL_COMMANDS,
  ...PUBSUB_COMMANDS,
  ...MONITOR_COMMANDS,
];
