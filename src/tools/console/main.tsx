// The entry of the console.
import { render } from "preact";
import { App } from "./app/app";
import { followTheme } from "./app/theme";

followTheme();
render(<App />, document.getElementById("console")!);
