// The door of model/: text for numbers, values, states and errors.
export * from "./format";
export * from "./states";
export * from "./values";
