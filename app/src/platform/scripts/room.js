// Connects a page of a shared server to the room. A guest who is with the class moves on with it; any other guest gets
// a banner that leads back. Each frame is the whole state, so a page that slept or was offline needs only the next one.
addEventListener("DOMContentLoaded", () => {
  const RETRY_MS_MIN = 500;
  const RETRY_MS_MAX = 8_000;
  const GUEST_PAGE = "/class";
  // The page of the activity in which this tab last took part.
  const JOINED_KEY = "class-page";
  // Stands in its place while the tab is on its way to the class, which may have moved on again when it arrives.
  const ON_THE_WAY = "on-the-way";
  // How often the teacher's desk had moved the projector when this tab last heard of it.
  const MOVES_KEY = "class-projector-moves";
  // The teacher's pages that are never on the projector.
  const DESK = /^\/room$|^\/room\/(attempts|ask|clear|new|sale)|^\/talk\/notes$/;
  const path = location.pathname;
  let socket, retry, activity, banner, lastFrame;
  let retryMs = RETRY_MS_MIN;
  let hasStarted = false;
  let isLeaving = false;
  let isAsking = false;

  const stored = (key, value) => {
    try {
      if (value) sessionStorage.setItem(key, value);
      return sessionStorage.getItem(key);
    } catch {
      return null;
    }
  };
  const joined = (page) => stored(JOINED_KEY, page);
  const isTyping = () => document.activeElement?.matches("textarea, [contenteditable]");
  const isMirror = path === "/follow" || new URLSearchParams(location.search).has("follow");
  const isAt = (page) => (page === GUEST_PAGE ? isMirror || path === page || path === "/vote" : path === page.split("?")[0]);

  const showBanner = (text, canReturn) => {
    if (banner?.firstChild.textContent === text) return;
    banner?.remove();
    banner = undefined;
    document.body.style.paddingTop = "";
    if (!text) return;
    banner = Object.assign(document.createElement("aside"), { className: "class-banner", ariaLabel: "From the teacher" });
    banner.dataset.testid = canReturn ? "class-banner" : "class-note";
    const message = Object.assign(document.createElement("p"), { textContent: text });
    message.setAttribute("role", "status");
    banner.append(message);
    if (canReturn) {
      const link = Object.assign(document.createElement("a"), { className: "button primary", href: GUEST_PAGE, textContent: "Go there" });
      link.addEventListener("click", () => joined(ON_THE_WAY));
      banner.append(link);
    }
    document.body.append(banner);
    banner.classList.toggle("is-urgent", canReturn);
    if (canReturn) document.body.style.paddingTop = `${banner.offsetHeight}px`;
  };

  const leave = () => {
    isLeaving = true;
    joined(ON_THE_WAY);
    location.assign(activity.page);
  };
  if (joined() === ON_THE_WAY) joined(path);

  const follow = () => {
    if (isLeaving) return leave();
    if (isAt(activity.page)) {
      joined(activity.page);
      return showBanner(activity.kind === "exercise" ? "The teacher sees your attempts, and may show one to the room without your name." : "", false);
    }
    // A guest who is typing is asked, not taken away.
    if (activity.kind !== "wait" && joined() && isAt(joined()) && !isTyping()) return leave();
    joined("none");
    showBanner(activity.prompt, true);
  };

  const followDesk = (moves) => {
    if (isAsking) return;
    // A restarted server counts from 0 again.
    const known = Number(stored(MOVES_KEY) ?? moves);
    const hasMoved = moves > 0 && moves !== known && known !== Infinity;
    stored(MOVES_KEY, String(moves));
    const isShown = window.name === "projector" || (!document.hidden && !isTyping());
    if (!hasMoved || DESK.test(path) || isMirror || !isShown) return;
    // The projector's own window keeps no history, so a stray Back leaves its slide alone.
    if (window.name === "projector") location.replace("/talk/shown");
    else location.assign("/talk/shown");
  };

  // The tab that asks a question goes to the vote itself, and must not follow the projector there a second time.
  addEventListener("submit", ({ target }) => {
    isAsking = target.action === `${location.origin}/room/ask`;
    if (isAsking) stored(MOVES_KEY, String(Infinity));
  });
  addEventListener("pageshow", () => (isAsking = false));

  const receive = ({ remote, ...frame }) => {
    retryMs = RETRY_MS_MIN;
    if (frame.room) {
      const guests = frame.room.guests.filter((guest) => guest.online).length;
      Object.assign(document.documentElement.dataset, { guests, joinAddress: frame.join_address, joinCode: frame.join_code });
      followDesk(frame.projector_moves);
    }
    document.documentElement.toggleAttribute("data-awaits-sale", frame.activity.awaits_sale);
    if (frame.is_guest) {
      const hasMoved = activity?.page !== frame.activity.page;
      activity = frame.activity;
      if (hasMoved || !isLeaving) follow();
    }
    if (remote) dispatchEvent(new CustomEvent("room-remote", { detail: remote }));
    if (JSON.stringify(frame) !== lastFrame) dispatchEvent(new Event("room-change"));
    lastFrame = JSON.stringify(frame);
  };

  // If HTTP works while no websocket ever opens, something between the browser and the server drops them.
  const REFUSALS_MAX = 3;
  const BLOCKED =
    "Live updates cannot connect: the server answers, but websockets do not get through. " +
    "A proxy in front of Interleave must forward the Upgrade and Connection headers, and --host must name this address.";
  let refusals = 0;
  let hasOpened = false;
  let blocked;
  const noteOpen = () => {
    hasOpened = true;
    lastFrame = undefined;
    dispatchEvent(new Event("room-open"));
    blocked?.remove();
  };
  const noteClose = async () => {
    if (hasOpened || blocked) return;
    const isServerUp = await fetch("/api/v1/follow").then((response) => response.ok, () => false);
    refusals = isServerUp ? refusals + 1 : 0;
    if (refusals < REFUSALS_MAX || hasOpened || blocked) return;
    blocked = Object.assign(document.createElement("p"), { className: "websockets-blocked", textContent: BLOCKED });
    blocked.setAttribute("role", "alert");
    blocked.dataset.testid = "websockets-blocked";
    document.body.append(blocked);
  };

  const disconnect = () => {
    clearTimeout(retry);
    const old = socket;
    socket = undefined;
    old?.close();
  };
  const connect = () => {
    disconnect();
    const own = new WebSocket(`${location.origin.replace("http", "ws")}/api/v1/room/feed`);
    socket = own;
    own.addEventListener("open", noteOpen);
    own.addEventListener("message", (event) => socket === own && receive(JSON.parse(event.data)));
    own.addEventListener("close", () => {
      if (socket !== own) return;
      noteClose();
      dispatchEvent(new Event("room-close"));
      retry = setTimeout(connect, retryMs);
      retryMs = Math.min(retryMs * 2, RETRY_MS_MAX);
    });
  };
  addEventListener("room-send", ({ detail }) => socket?.readyState === WebSocket.OPEN && socket.send(detail));
  // After a sleep, a dead connection can still look open.
  document.addEventListener("visibilitychange", () => document.hidden || connect());
  addEventListener("online", connect);
  addEventListener("server-back", () => socket?.readyState === WebSocket.CONNECTING || connect());
  addEventListener("offline", disconnect);
  addEventListener("pagehide", disconnect);
  addEventListener("pageshow", (event) => {
    if (!event.persisted) return;
    isLeaving = false;
    connect();
  });
  connect();

  const report = (fields) => {
    if (!activity) return;
    const body = new URLSearchParams({ page: path, ...fields });
    fetch("/class/progress", { method: "POST", body, keepalive: true }).catch(() => {});
  };
  const start = (event) => {
    const isAssigned = ["exercise", "challenge", "incident"].includes(activity?.kind) && isAt(activity.page);
    if (hasStarted || !isAssigned || !event.target.closest("main :is(button, textarea, [contenteditable])")) return;
    hasStarted = true;
    report({});
  };
  addEventListener("click", start, true);
  addEventListener("input", start, true);
  // The server grades the run again, so only its id is sent.
  let reportedRun;
  addEventListener("challenge-progress", () => {
    const { challenge, outcome, run } = document.querySelector("[data-testid=game]")?.dataset ?? {};
    if (!outcome || !run || run === reportedRun) return;
    reportedRun = run;
    report({ page: `/challenges/${challenge}`, run });
  });
});
