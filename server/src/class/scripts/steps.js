// Reads the projector's page: its sentence, the controls that the desk may press, and the steps of a clicker.
// A step has a label and a function that takes it. It is null while the page is busy.
{
  // A sale cannot oversell to fewer guests.
  const BUYERS_MIN = 2;
  const SENTENCE_CHARS_MAX = 400;
  // A step of a race that the shop never reports holds up the next one for this long.
  const TURN_MS_MAX = 5000;
  const CONTROLS = /^(deliver-\d|race-step-\d|scene-switch-\d|sale-(explain|simulate|protect))$/;
  // The first of these that the page has is its sentence.
  const SENTENCES = [".compare-conclusion b", "#comparison-dialog[open] h2", ".opening-verdict", ".dash-headline", ".dash-audit-verdict", ".shop-sentence", ".came-out strong", ".wall .headline", ".wall .question", "h1"];

  const talk = JSON.parse(document.currentScript.dataset.talk);
  const stopAddress = new URL(talk.link ?? "/talk", location.origin);
  const find = (selector) => document.querySelector(selector);
  const byId = (testid) => find(`[data-testid=${testid}]`);
  const textOf = (element) => element?.textContent.trim() ?? "";
  const isEnabled = (element) => Boolean(element) && !element.matches(":disabled, [aria-disabled=true]");

  const clickStep = (button, label = textOf(button)) => ({ label, take: () => button.click() });
  const keyStep = (key, label) => ({ label, take: () => document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true })) });
  const moveStep = (to, label) => ({ label, take: () => dispatchEvent(new Event(`talk-${to}`)) });
  // The list of stops is where a teacher arrives after a restart.
  const isAway = talk.is_interrupted || location.pathname === "/talk";
  const resumeStop = isAway && talk.stop > 0 ? moveStep("resume", `Back to stop ${talk.stop}`) : null;
  const nextStop = resumeStop ?? moveStep("next", talk.stop < talk.stops ? "Next stop" : "None left");
  const previousStop = resumeStop ?? moveStep("back", "Back");

  // The controls that a step has pressed. A press that fails must not hold up the talk.
  const pressed = new Set();
  const onceStep = (button, label) => ({
    label,
    take: () => {
      pressed.add(button.dataset.testid);
      button.click();
    },
  });
  const isUnused = (button) => isEnabled(button) && !pressed.has(button.dataset.testid);

  const saleStep = ({ state }) => {
    if (state === "ready") return clickStep(byId("sale-start"));
    if (state === "countdown") return null;
    const lacksBuyers = Number(document.documentElement.dataset.guests ?? 0) < BUYERS_MIN;
    return lacksBuyers && isEnabled(byId("sale-simulate")) ? clickStep(byId("sale-simulate")) : nextStop;
  };

  // A race takes turns by the steps that the shop has reported, so an early press would step the same buyer again.
  let turnTakenAt = 0;
  const turns = new MutationObserver(() => (turnTakenAt = 0));
  const forward = (label) => ({
    label,
    take: () => {
      if (byId("race")) {
        turnTakenAt = Date.now();
        turns.observe(byId("race"), { attributeFilter: ["data-steps"] });
      }
      keyStep("ArrowRight").take();
    },
  });

  const sceneStep = ({ play }) => {
    if (byId("race") && Date.now() - turnTakenAt < TURN_MS_MAX) return null;
    if (find(".has-idea, .lists-ideas")) return forward("Continue");
    const followUp = byId("race-next") ?? byId("deliver-next");
    if (followUp) return forward(textOf(followUp));
    if (byId("deliver")) return isEnabled(byId("deliver-1")) ? forward("Deliver the next event") : null;
    if (new URLSearchParams(location.search).has("race")) {
      return find(".race-buyers [data-state=ready]") ? forward("Step a buyer") : null;
    }
    const isWaiting = ["ready", "failed"].includes(play) || find(".has-verdict");
    return forward(isWaiting ? textOf(byId("result-next")) : "Continue");
  };

  const switches = () => [...document.querySelectorAll(".console-first [role=switch][data-testid^=protection-]")];

  // The console's steps switch on the protections that the stop's link has switched off.
  const consoleStep = () => {
    const isInLink = (button) => stopAddress.searchParams.has(button.dataset.testid.replace("protection-", ""));
    const off = switches().find((button) => button.getAttribute("aria-checked") === "false" && isInLink(button) && isUnused(button));
    return off ? onceStep(off, `Switch on ${textOf(off)}`) : nextStop;
  };

  const compareStep = () => {
    if (byId("comparison-conclusion").getAttribute("aria-busy") === "true") return null;
    return isUnused(byId("comparison-measure")) ? onceStep(byId("comparison-measure"), "Measure") : nextStop;
  };

  // A lesson's scene plays as it is, and then with each other setting.
  const lessonStep = (scene) => {
    if (!document.body.dataset.hydrated || scene.querySelector(".opening-note[role=status]")) return null;
    const sides = [...scene.querySelectorAll("[data-testid=scene-switch] button")];
    for (const side of sides) if (side.getAttribute("aria-pressed") === "true") pressed.add(side.dataset.testid);
    const button = [byId("scene-trigger"), ...sides].find(isUnused);
    return button ? onceStep(button, textOf(button)) : nextStop;
  };

  const next = () => {
    if (byId("lesson-scene")) return lessonStep(byId("lesson-scene"));
    const dashboard = byId("dashboard")?.dataset;
    if (dashboard) {
      if (dashboard.phase === "gone") return nextStop;
      if (dashboard.phase !== "live") return null;
      if (dashboard.scene) return sceneStep(dashboard);
      if (byId("comparison-measure")) return compareStep();
      return find(".shows-sale") && byId("sale-start") ? saleStep(byId("sale").dataset) : consoleStep();
    }
    if (find(".wall[data-open] #run")) return clickStep(find("#run"), "Close the vote, and run it");
    // A restart has interrupted the vote's run.
    if (find(".wall #run")) return clickStep(find("#run"));
    if (byId("vote-run") || (talk.owes_result && find("[data-run-state]"))) return { ...nextStop, label: "Show who was right" };
    const isUnplayed = find("[data-run-state]") && !/[?&](start|runs?)=/.test(location.search) && !location.pathname.startsWith("/runs/");
    return isUnplayed && isUnused(byId("run")) ? onceStep(byId("run"), "Run") : nextStop;
  };

  const previous = () => {
    const byHand = byId("race") ?? byId("deliver");
    const isInScene = find("[data-scene][data-phase=live]") && byHand?.dataset.steps !== "0";
    return isInScene ? keyStep("ArrowLeft", "Back") : previousStop;
  };

  const buttonControl = (button) => {
    const state = button.getAttribute("aria-checked") ?? button.getAttribute("aria-pressed");
    const buyer = /^race-step-(\d)$/.exec(button.dataset.testid)?.[1];
    const label = buyer ? `Buyer ${buyer}: ${textOf(button)}` : textOf(button);
    return { ...clickStep(button, label), name: button.dataset.testid, is_enabled: isEnabled(button), is_on: state && state === "true" };
  };

  // The stock has a list of protections, which the desk switches between none and optimistic locking.
  const stockControl = (select) => {
    const isOn = select.value !== "none";
    const take = () => {
      select.value = isOn ? "none" : "optimistic";
      select.dispatchEvent(new Event("change", { bubbles: true }));
    };
    const label = textOf(select.querySelector(isOn ? ":checked" : "[value=optimistic]"));
    return { label, take, name: select.dataset.testid, is_enabled: isEnabled(select), is_on: isOn };
  };

  const controls = () => {
    if (find("#comparison-dialog[open]")) return [];
    const buttons = [...document.querySelectorAll("button[data-testid]")].filter((button) => CONTROLS.test(button.dataset.testid));
    if (find(".shows-sale")) return buttons.map(buttonControl);
    const stock = [...document.querySelectorAll("select[data-testid=protection-stock]")];
    return [...[...buttons, ...switches()].map(buttonControl), ...stock.map(stockControl)];
  };

  const sentence = () => {
    const element = SENTENCES.map(find).find(textOf);
    const parts = element?.matches(".shop-sentence") ? [...element.querySelectorAll("b, .shop-caption")] : [element];
    // The audit's verdict ends in a link that only the projector has.
    const text = parts.map(textOf).join(" ").replace(/\s·\sWhy\?$/, "").trim();
    return {
      sentence: Array.from(text).slice(0, SENTENCE_CHARS_MAX).join(""),
      tone: find(".is-oversold") && !element?.closest("dialog") ? "bad" : (element?.closest("[data-tone]")?.dataset.tone ?? ""),
      position: textOf(find(".scene-clicker > span")),
    };
  };

  // The second click of a double click would move a second stop.
  const MOVES = 'a[href^="/talk/"], [data-press=step]';
  const ignoreSecondClick = (event) => {
    if (event.detail !== 2 || !event.target.closest(MOVES)) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  addEventListener("click", ignoreSecondClick, true);

  window.projectorPage = { talk, stopAddress, next, previous, controls, sentence };
}
