// The network of a node, as types. The server gives it `peers/`, and a simulator gives it a simulated one.
import type { AdministeredNode } from "../../cluster/index";
import type { NodeLinks, NodeLinksOptions } from "../../peers/index";

/** The connections to the other nodes. */
export type Links = Pick<NodeLinks, keyof NodeLinks>;
export type LinksOptions = Omit<NodeLinksOptions, "secret" | "tls" | "services">;
export type CreateLinks = (options: LinksOptions, administered: AdministeredNode) => Links;
