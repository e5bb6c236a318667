// The door of parts/: the pieces of which pages are made.
export * from "./causeway";
export * from "./chart";
export * from "./dialog";
export * from "./forms";
export * from "./icon";
export * from "./marks";
export * from "./paged";
export * from "./table";
