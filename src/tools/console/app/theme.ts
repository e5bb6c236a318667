// Light or dark. The system decides, unless the user has chosen the other one.

const KEY = "basalt-theme";
const systemIsDark = matchMedia("(prefers-color-scheme: dark)");

export function followTheme(): void {
  systemIsDark.addEventListener("change", apply);
  apply();
}

export function switchTheme(): void {
  const wantsDark = document.documentElement.dataset["theme"] !== "dark";
  if (wantsDark === systemIsDark.matches) localStorage.removeItem(KEY);
  else localStorage.setItem(KEY, wantsDark ? "dark" : "light");
  apply();
}

function apply(): void {
  document.documentElement.dataset["theme"] =
    localStorage.getItem(KEY) ?? (systemIsDark.matches ? "dark" : "light");
  dispatchEvent(new Event("themechange"));
}
