// The gRPC service between nodes, and the settings of its connections. Frames are encoded and decoded by cluster/messages/, so gRPC
// only sees bytes.
import type { ChannelOptions, ServiceDefinition } from "@grpc/grpc-js";
import { SERVER_NAME } from "./tls";

const MIB = 1024 * 1024;

/**
 * Limit of one gRPC message. A Raft frame has at most RAFT_FRAME_BYTES and one more message, which is about 1 MiB long or
 * contains a single entry of 4 MiB. Longer frames with commands travel in parts.
 */
export const MAX_MESSAGE_BYTES = 8 * MIB;
/** A Raft batch is split when a frame reaches this length, so that the receiver can begin earlier. */
export const RAFT_FRAME_BYTES = MIB;

/** How many bytes another node may send on a stream before this node has read them. */
export const RECEIVE_WINDOW_BYTES = 4 * MIB;

/** Pings find a machine that has disappeared without closing its connections. */
export const PING_EVERY_MS = 5000;

export const CONNECT_PATH = "/basalt.peer.v1.Peer/Connect";

export const passBytes = (bytes: Buffer): Buffer => bytes;

const bytesOnly = {
  requestSerialize: passBytes,
  requestDeserialize: passBytes,
  responseSerialize: passBytes,
  responseDeserialize: passBytes,
};

/** Without `Connect`, which lane-calls.ts serves. */
export const PEER_SERVICE = {
  meet: { path: "/basalt.peer.v1.Peer/Meet", requestStream: false, responseStream: false, ...bytesOnly },
  join: { path: "/basalt.peer.v1.Peer/Join", requestStream: false, responseStream: false, ...bytesOnly },
  busy: { path: "/basalt.peer.v1.Peer/Busy", requestStream: false, responseStream: false, ...bytesOnly },
} as const satisfies ServiceDefinition;

/** For both sides. */
export const CONNECTION_OPTIONS: ChannelOptions = {
  "grpc.max_send_message_length": MAX_MESSAGE_BYTES,
  "grpc.max_receive_message_length": MAX_MESSAGE_BYTES,
  "grpc.keepalive_time_ms": PING_EVERY_MS,
  "grpc.keepalive_timeout_ms": PING_EVERY_MS,
  "grpc.enable_channelz": 0,
};

/** For the side that opens the connection. */
export const CLIENT_OPTIONS: ChannelOptions = {
  ...CONNECTION_OPTIONS,
  // gRPC would wait before it uses a failed connection again, so each client gets a new one.
  "grpc.use_local_subchannel_pool": 1,
  // gRPC must never send a request a second time.
  "grpc.enable_retries": 0,
  "grpc.enable_http_proxy": 0,
  "grpc.ssl_target_name_override": SERVER_NAME,
  "grpc.service_config_disable_resolution": 1,
};
