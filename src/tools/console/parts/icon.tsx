// Line icons on a grid of 20 by 20, and the logo.
import type { JSX } from "preact";

const PATHS = {
  overview: "M2 10.5h3.5L8 4l4 12 2.5-5.5H18",
  shards: "M6 3h8l4 7-4 7H6l-4-7zM8.5 7.5h3L13 10l-1.5 2.5h-3L7 10z",
  activity:
    "M10 17.5c3 0 5-2 5-4.8 0-3.7-3.3-4.7-4-10.2-2.5 1.7-3.3 4-3 6.5-.9-.3-1.5-1-1.8-1.7C5.4 8.6 5 10.3 5 12.7c0 2.8 2 4.8 5 4.8z",
  jobs: "M3 6.5h13M13 3.5l3 3-3 3M17 13.5H4M7 10.5l-3 3 3 3",
  data: "M3 6l3.5-3h7L17 6l-3.5 3h-7zM3 6v8l3.5 3h7l3.5-3V6M3 10l3.5 3h7l3.5-3",
  search: "M8.5 3a5.5 5.5 0 100 11 5.5 5.5 0 000-11zM12.5 12.5L17 17",
  backup: "M3.5 7.5A7 7 0 113 10.5M3 3.5v4h4M10 6.5V10l2.5 2",
  access: "M10 2.5l6.5 2.5v5c0 3.5-2.5 6-6.5 7.5C6 16 3.5 13.5 3.5 10V5zM7.5 10l2 2 3-4",
  theme: "M10 3a7 7 0 100 14 7 7 0 000-14zM10 3v14M10 7l3.5-3M10 11l6-5M10 15l7-6",
  leave: "M8 3.5H4v13h4M8.5 10H17M14 7l3 3-3 3",
  alert: "M6 3h8l4 7-4 7H6l-4-7zM10 6.5v4M10 13.4v.1",
  plus: "M10 4.5v11M4.5 10h11",
} as const;

export function Icon({ name }: { readonly name: keyof typeof PATHS }): JSX.Element {
  return (
    <svg width="17" height="17" viewBox="0 0 20 20" aria-hidden="true" fill="none" stroke="currentColor">
      <path d={PATHS[name]} stroke-width="1.5" stroke-linecap="round" stroke-linejoin="round" />
    </svg>
  );
}

export function Brand(): JSX.Element {
  return (
    <div class="brand">
      <img src="icon.svg" width="28" height="28" alt="" />
      Basalt
    </div>
  );
}
