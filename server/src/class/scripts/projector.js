// Makes one of the teacher's windows the projector: it takes the steps of a clicker and of the desk, and reports to the desk.
addEventListener("DOMContentLoaded", () => {
  const REPORT_INTERVAL_MS = 150;
  const HEARTBEAT_MS = 1000;
  const REPORT_TIMEOUT_MS = 3000;
  // A page that is being left ignores presses, but only for this long, in case it stays.
  const LEAVING_MS = 5000;
  const WINDOW_KEY = "class-window";
  if (!window.slide) return;

  const { classServer: server, projectorPage: page } = window;
  const { talk } = page;
  const { isDedicated, isInTalk, create } = window.slide;
  const root = document.documentElement;
  const isShared = "shared" in root.dataset;

  let leftAt = 0;
  const isLeaving = () => Date.now() - leftAt < LEAVING_MS;
  addEventListener("beforeunload", () => (leftAt = Date.now()));

  // The move counts from the server's stop, as the desk's does. On a shared server, `room.js` then opens the page.
  const move = async (to) => {
    if (isLeaving()) return;
    leftAt = Date.now();
    const response = await server.send(`/talk/${to}?desk`);
    if (response?.type !== "opaqueredirect") leftAt = 0;
    else if (!root.dataset.joinCode) location.assign("/talk/shown");
  };
  for (const to of ["next", "back", "resume"]) addEventListener(`talk-${to}`, () => move(to));

  const code = create("aside", { className: "join-screen", ariaLabel: "Join the class" });
  code.dataset.testid = "room-join-screen";
  code.addEventListener("click", () => code.remove());
  const showCode = () => {
    code.replaceChildren(
      create("img", { src: "/class/join.svg", alt: "QR code with the address and the join code" }),
      create("p", { textContent: root.dataset.joinAddress }),
      create("strong", { textContent: root.dataset.joinCode }),
    );
    document.body.append(code);
  };

  const press = (name) => {
    if (isLeaving()) return;
    if (code.isConnected) code.remove();
    else if (name === "code") showCode();
    else if (name === "step") page.next()?.take();
    else if (name === "back") page.previous().take();
    else page.controls().find((control) => control.name === name)?.take();
  };

  const takeKey = async (event) => {
    const name = { PageDown: "step", PageUp: "back", Escape: code.isConnected && "code" }[event.key];
    const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
    if (!name || hasModifier || !(isInTalk || isDedicated) || event.target.closest("textarea, [contenteditable], dialog:not(#comparison-dialog)")) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (!event.repeat && (await server.canSend())) press(name);
  };
  addEventListener("keydown", takeKey, true);
  if (!isShared) return;

  let windowId = String(Math.random());
  try {
    windowId = sessionStorage.getItem(WINDOW_KEY) ?? windowId;
    sessionStorage.setItem(WINDOW_KEY, windowId);
  } catch {
    // Without storage, each page counts as another window.
  }

  // The open websocket keeps this window connected, because a busy page's timers are late.
  const canProject = () => isDedicated || !document.hidden;
  const announce = () => dispatchEvent(new CustomEvent("room-send", { detail: canProject() ? windowId : "" }));
  addEventListener("room-open", announce);
  document.addEventListener("visibilitychange", announce);

  // The presses in a connection's first frame were meant for an earlier page.
  let lastPress = Infinity;
  let isListening = false;
  addEventListener("room-open", () => (lastPress = Infinity));
  addEventListener("room-close", () => (isListening = false));
  addEventListener("room-remote", ({ detail: { projector, presses } }) => {
    const fresh = presses.filter(({ number }) => number > lastPress);
    lastPress = presses.at(-1)?.number ?? 0;
    isListening = true;
    if (projector?.window === windowId) fresh.forEach(({ control }) => press(control));
  });

  let reported = { body: "", at: 0 };
  let isReporting = false;
  const report = async () => {
    if (isReporting || !isListening || !canProject()) return;
    const step = code.isConnected ? { label: "Hide the code" } : page.next();
    const body = JSON.stringify({
      ...page.sentence(),
      window: windowId,
      is_dedicated: isDedicated,
      stop: talk.stop,
      next: step && !isLeaving() ? step.label : "",
      shows_code: code.isConnected,
      controls: page.controls(),
    });
    if (body === reported.body && Date.now() - reported.at < HEARTBEAT_MS) return;
    reported = { body, at: Date.now() };
    isReporting = true;
    const headers = { "content-type": "application/json" };
    // The next heartbeat repeats a report that failed.
    await fetch("/room/projector", { method: "POST", headers, body, signal: AbortSignal.timeout(REPORT_TIMEOUT_MS) }).catch(() => null);
    isReporting = false;
  };
  setInterval(report, REPORT_INTERVAL_MS);
  // Browsers slow the timers of a covered window, but not its websocket.
  addEventListener("room-remote", report);
});
