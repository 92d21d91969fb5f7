// Turns what the projector's page offers (`app/src/frame/clicker.rs`) into the steps of a clicker and the desk's controls.
// A step has a label and a function that takes it. The next step is null while the page is busy.
{
  const SENTENCE_CHARS_MAX = 400;
  const NO_OFFER = { next: { kind: "leave" }, previous: { kind: "leave" }, sentence: { text: "", tone: "" }, position: "", controls: [] };
  const STARTING = { ...NO_OFFER, next: { kind: "wait" } };

  const talk = JSON.parse(document.currentScript.dataset.talk);
  const stopAddress = new URL(talk.link ?? "/talk", location.origin);

  const moveStep = (to, label) => ({ label, take: () => dispatchEvent(new Event(`talk-${to}`)) });
  // The list of stops is where a teacher arrives after a restart.
  const isAway = talk.is_interrupted || location.pathname === "/talk";
  const resumeStop = isAway && talk.stop > 0 ? moveStep("resume", `Back to stop ${talk.stop}`) : null;
  const nextStop = resumeStop ?? moveStep("next", talk.stop < talk.stops ? "Next stop" : "None left");
  const previousStop = resumeStop ?? moveStep("back", "Back");
  // The server shows a vote's result before it moves the talk.
  const reveal = { ...nextStop, label: "Show who was right" };

  const readOffer = () => {
    if (document.readyState === "loading") return STARTING;
    // Only a page with wasm has this notice. It shows if the wasm has failed, which must not hold up the talk.
    const failure = document.getElementById("fallen");
    if (!failure) return JSON.parse(document.querySelector("template[data-offer]")?.dataset.offer ?? "null") ?? NO_OFFER;
    if (!failure.hidden) return NO_OFFER;
    if (!document.body.dataset.hydrated) return STARTING;
    return window.pageOffer ? JSON.parse(window.pageOffer.read()) : NO_OFFER;
  };

  // `live.js` loads the page's new state.
  const post = async (address) => {
    await window.classServer.send(address, new URLSearchParams());
    dispatchEvent(new Event("room-change"));
  };

  const offeredStep = (name, leave) => {
    const { kind, label, address } = readOffer()[name];
    const steps = {
      leave,
      "leave-run": talk.owes_result ? reveal : leave,
      reveal,
      wait: null,
      own: { label, take: () => window.pageOffer.take(name) },
      post: { label, take: () => post(address) },
      open: { label, take: () => location.assign(address) },
    };
    return steps[kind];
  };

  // `fit.js` continues a slide that is too long, on the pages that have it.
  const next = () => window.longSlide?.next() ?? offeredStep("next", nextStop);
  const previous = () => window.longSlide?.previous() ?? offeredStep("previous", previousStop) ?? { label: "", take: () => {} };

  const controls = () => readOffer().controls.map((control) => ({ ...control, take: () => window.pageOffer.take(control.name) }));

  const sentence = () => {
    const offer = readOffer();
    const text = offer.sentence.text || (document.querySelector("h1")?.textContent ?? "");
    return { sentence: Array.from(text.trim()).slice(0, SENTENCE_CHARS_MAX).join(""), tone: offer.sentence.tone, position: offer.position };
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
