// Loaded into a server with `node --require`: SIGUSR2 keeps its JavaScript thread busy for good. A thread that slept would count as blocked.
process.on("SIGUSR2", () => {
  for (;;) performance.now();
});
