// Marks through which the product helps the simulators, which replace both functions (test/sim/hunt/marks.ts). In a server they do nothing.
// The hunt finds the names in the source, so each must be a literal.

/** True if a simulator wants the code to take a legal but unusual way. */
export function rarely(_name: string): boolean {
  return false;
}

/** Notes a rare state or a delicate step. The hunt aims faults at such moments, and lists those that it has not reached. */
export function reached(_name: string): void {
  // Only a simulator counts them.
}
