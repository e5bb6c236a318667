// Line and bar charts as SVG files.
export { figureText } from "./figure-text";
export { lineChart } from "./line-chart";
export { ratioChart } from "./ratio-chart";
