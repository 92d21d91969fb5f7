// The keys of a talk on a plain page: next, back and run. They are off in a field, and if letter shortcuts are disabled.
addEventListener("keydown", (event) => {
  const to = { n: "/talk/next", b: "/talk/back", r: document.getElementById("run")?.href }[event.key];
  if (!to || event.ctrlKey || event.metaKey || event.altKey || event.target.matches("input, select")) return;
  try {
    if (localStorage.getItem("keys-off")) return;
  } catch {
    // Without storage, the shortcuts cannot have been disabled.
  }
  location = to;
});
