// Import this file before a test file that starts servers. The servers then use the sockets of Node's `net`.
process.env["BASALT_SOCKET_LAYER"] = "net";
