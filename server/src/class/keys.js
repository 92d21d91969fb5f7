// The keys of a talk on a plain page: next, back and run. They are off in a field, and if letter shortcuts are disabled.
addEventListener("keydown", (event) => {
  const go = (id) => () => (location = document.getElementById(id)?.href ?? `/talk/${id}`);
  const act = { n: go("next"), b: go("back"), r: () => document.getElementById("run")?.click() }[event.key];
  if (!act || event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input, select")) return;
  try {
    if (localStorage.getItem("keys-off")) return;
  } catch {
    // Without storage, the shortcuts cannot have been disabled.
  }
  act();
});
// The projector gets a window, because a tab behind the desk would be hidden and not follow it.
addEventListener("click", (event) => {
  const link = event.target.closest("a#projector");
  if (link && open(link.href, link.target, "popup,width=1280,height=720")) event.preventDefault();
});
