// Keeps a page current: fetches it again when the room's websocket reports a change, and at an interval. Only the nodes
// that differ are changed, so focus, typed text and a screen reader's place are kept.
{
  // A redirect would cancel a navigation, so none is followed for this long after one began.
  const LEAVING_MS = 10_000;
  // The time to read an alert that the page was loaded with.
  const READING_MS = 5_000;
  const seconds = document.currentScript.dataset.seconds;
  if (new URLSearchParams(location.search).has("follow")) document.documentElement.dataset.slide = "";
  let leftAt = 0;
  let alertedAt = 0;
  addEventListener("beforeunload", () => (leftAt = Date.now()));

  const patch = (old, fresh) => {
    if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
    if (old.nodeName === "SCRIPT" || old.isEqualNode(fresh)) return;
    if (!(old instanceof Element)) return void (old.nodeValue = fresh.nodeValue);
    if (old.hasAttribute("data-scripted")) return;
    // The reader decides which details are open.
    for (const name of old.getAttributeNames()) if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
    for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
    const [olds, freshes] = [Array.from(old.childNodes), Array.from(fresh.childNodes)];
    freshes.forEach((child, index) => (index < olds.length ? patch(olds[index], child) : old.append(child)));
    olds.slice(freshes.length).forEach((child) => child.remove());
  };
  const subject = () => ["h1", ".wall .question, .voting .question"].map((part) => document.querySelector(part)?.textContent).join();

  const load = async () => {
    const answer = await fetch("", { cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(LEAVING_MS) });
    if (answer.status >= 500) return;
    if (!answer.ok) return void (Date.now() - leftAt > LEAVING_MS && location.replace(location.pathname + location.search));
    // The style has the new response's nonce, so parsing it would violate this page's policy.
    const html = (await answer.text()).replace(/<style[^]*?<\/style>/, "");
    show(new DOMParser().parseFromString(html, "text/html"));
  };
  const show = (page) => {
    const before = subject();
    patch(document.querySelector("main"), page.querySelector("main"));
    document.title = page.title;
    if (subject() !== before) scrollTo(0, 0);
  };

  let isLoading = false;
  let isStale = false;
  const refresh = async () => {
    if (document.querySelector("main [role=alert]") && performance.now() - alertedAt < READING_MS) return;
    isStale = true;
    if (isLoading) return;
    isLoading = true;
    while (isStale) {
      isStale = false;
      // A failed request is repeated at the next interval.
      await load().catch(() => {});
    }
    isLoading = false;
  };
  // Clocks run on between two loads.
  setInterval(() => {
    for (const clock of document.querySelectorAll("[data-clock]")) {
      const time = Math.max(0, Number(clock.dataset.clock) + Number(clock.dataset.step));
      clock.dataset.clock = time;
      clock.textContent = `${Math.floor(time / 60)}:${String(time % 60).padStart(2, "0")}`;
    }
  }, 1000);
  // A vote and its run are sent in place, so that a screen keeps its page if the server is lost or refuses.
  addEventListener("submit", async (event) => {
    if (!event.target.matches(".ballot") && !event.submitter?.matches(".wall #run")) return;
    event.preventDefault();
    const response = await classServer.submit(event);
    if (!response?.ok) return refresh();
    // Only a vote that was not counted gets a page.
    alertedAt = performance.now();
    show(await classServer.readPage(response));
  });
  addEventListener("room-change", refresh);
  setInterval(refresh, seconds * 1000);
}
