// Draws the diagrams in the colors of mdBook's theme. It replaces the script of mdbook-mermaid, which does not find the theme
// menu of mdBook 0.5.
(() => {
  const root = document.documentElement;
  const theme = () => (["ayu", "coal", "navy"].some((name) => root.classList.contains(name)) ? "dark" : "default");
  const drawn = theme();
  mermaid.initialize({ startOnLoad: true, theme: drawn });

  // Mermaid replaces the source of a diagram, so only a new page can have other colors.
  new MutationObserver(() => {
    if (theme() !== drawn && document.querySelector(".mermaid")) location.reload();
  }).observe(root, { attributeFilter: ["class"] });
})();
