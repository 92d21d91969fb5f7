// The keys of a talk on a plain page: on, back, and what is to run; unless keys that are letters were switched off.
addEventListener("keydown", (event) => {
  const to = { n: "/talk/next", b: "/talk/back", r: document.getElementById("run")?.href }[event.key];
  if (!to || event.ctrlKey || event.metaKey || event.altKey) return;
  try {
    if (localStorage.getItem("keys-off")) return;
  } catch {
    // A browser that keeps nothing has not kept that either.
  }
  location = to;
});
