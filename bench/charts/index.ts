// Line and bar charts as SVG files.
export { figureText } from "./figure-text";
export { overTimeChart, percentileChart } from "./latency-charts";
export { lineChart } from "./line-chart";
export { ratioChart } from "./ratio-chart";
