// Loaded into a server with `node --require`: SIGUSR2 stops its JavaScript thread for good, while its other threads go on.
process.on("SIGUSR2", () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
