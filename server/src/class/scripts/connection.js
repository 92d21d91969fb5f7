// Shows that the server is lost, and keeps a press during the outage from leading to the browser's error page.
// The class's other scripts send their presses through `window.classServer`.
{
  // Together these stay below the 5 s within which an outage must show.
  const PROBE_INTERVAL_MS = 1500;
  const PROBE_TIMEOUT_MS = 3000;
  const PRESS_TIMEOUT_MS = 10_000;
  // The time to read about a failed press while the server is reachable.
  const READING_MS = 6000;
  const DISK_FULL = 507;
  const LOST = "The connection to the server is lost. Reconnecting…";
  const RESTARTED = "The server has restarted, so the shop has started anew.";
  const NEW_SHOP = "The shop had stopped, so it has started anew.";
  const NOT_SENT = "Your press was not sent.";
  const NOT_CONFIRMED = "The server has not confirmed your press.";

  const banner = Object.assign(document.createElement("div"), { className: "room-connection", role: "alert" });
  banner.dataset.testid = "room-connection";
  let isLost = false;
  let wasLost = false;
  let hadShop = false;
  let probing = null;
  let notice = "";
  let noticeEndsAt = 0;

  const render = () => {
    if (isLost) noticeEndsAt = Date.now() + READING_MS;
    if (Date.now() > noticeEndsAt) notice = "";
    const text = `${isLost ? LOST : ""} ${notice}`.trim();
    banner.dataset.state = isLost ? "lost" : "connected";
    banner.hidden = !text;
    if (banner.textContent !== text) banner.textContent = text;
  };
  const notify = (text) => {
    notice = text;
    noticeEndsAt = Date.now() + READING_MS;
    render();
  };

  // A restarted server has no shops. Loading the page again starts the stop's shop, or joins the teacher's.
  // A quick restart falls between two probes, so a stop also replaces any shop that it has had.
  const replaceLostShop = () => {
    const phase = document.querySelector("[data-testid=dashboard]")?.dataset.phase;
    const isStop = Boolean(document.documentElement.dataset.talkStop);
    const isBuying = new URLSearchParams(location.search).has("buy");
    hadShop ||= phase === "live" || phase === "reconnecting";
    if (phase !== "gone" || !(wasLost ? isStop || isBuying : isStop && hadShop)) return;
    history.replaceState({ notice: wasLost ? RESTARTED : NEW_SHOP }, "");
    wasLost = hadShop = false;
    location.reload();
  };

  const checkHealth = async () => {
    const response = await fetch("/healthz", { cache: "no-store", signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).catch(() => null);
    // A proxy answers with 502 for a server that is down.
    const isUp = response !== null && response.status < 500;
    if (isLost && isUp) dispatchEvent(new Event("server-back"));
    isLost = !isUp;
    wasLost ||= isLost;
    render();
    if (isUp) replaceLostShop();
  };

  const probe = () => (probing ??= checkHealth().finally(() => (probing = null)));
  const probeIfVisible = () => document.hidden || probe();

  // Whether a press can be sent; says so if not. A lost server may have returned since the last probe.
  const canSend = async () => {
    if (isLost) await probe();
    if (isLost) notify(NOT_SENT);
    return !isLost;
  };

  // Returns the response without following a redirect, or null after saying that the press failed. A body is posted.
  const send = async (address, body) => {
    if (!(await canSend())) return null;
    const request = { redirect: "manual", cache: "no-store", signal: AbortSignal.timeout(PRESS_TIMEOUT_MS) };
    try {
      const response = await fetch(address, body ? { ...request, method: "POST", body } : request);
      if (response.status < 500) {
        notify("");
        return response;
      }
      notify(response.status === DISK_FULL ? (await response.json()).detail : NOT_CONFIRMED);
    } catch (error) {
      notify(error.name === "TimeoutError" ? NOT_CONFIRMED : NOT_SENT);
    }
    probe();
    return null;
  };

  const submit = ({ target, submitter }) => {
    const fields = new URLSearchParams(new FormData(target));
    if (submitter?.name) fields.set(submitter.name, submitter.value);
    return send(submitter?.getAttribute("formaction") ?? target.action, fields);
  };

  // A page's style has its response's nonce, so parsing the style would violate this page's policy.
  const readPage = async (response) => {
    const html = await response.text();
    return new DOMParser().parseFromString(html.replace(/<style[^]*?<\/style>/, ""), "text/html");
  };

  // Holds back an event that would leave the page, and repeats it if the server has returned.
  const holdWhileLost = (type, needsServer) => {
    const hold = async (event) => {
      if (!isLost || !needsServer(event)) return;
      event.preventDefault();
      event.stopImmediatePropagation();
      if (!(await canSend())) return;
      if (type === "submit") event.target.requestSubmit(event.submitter);
      else event.target.dispatchEvent(new event.constructor(type, event));
    };
    addEventListener(type, hold, true);
  };
  holdWhileLost("submit", ({ target }) => target.method !== "dialog");
  holdWhileLost("click", ({ target }) => target.closest('a[href^="/"], [data-testid=buy]'));
  holdWhileLost("keydown", ({ key, target }) => ["n", "b"].includes(key) && !target.closest("input, textarea, [contenteditable]"));

  window.classServer = { send, submit, notify, readPage, canSend };
  addEventListener("DOMContentLoaded", () => {
    if (history.state?.notice) {
      notify(history.state.notice);
      history.replaceState(null, "");
    }
    render();
    document.body.append(banner);
    setInterval(probeIfVisible, PROBE_INTERVAL_MS);
    for (const type of ["room-close", "online", "offline", "visibilitychange"]) addEventListener(type, probeIfVisible);
  });
}
