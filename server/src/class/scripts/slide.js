// Makes the page of a talk's stop a slide. The styles are the three files named `slide.css`.
{
  // The teacher's pages that are never on the projector.
  const DESK = /^\/room$|^\/room\/(attempts|ask|clear|new|sale)|^\/talk\/notes$|^\/follow$/;
  const CLASS_PAGES = /^\/(room\/|talk|vote)/;
  const RUN_PAGES = /^\/(labs\/|runs\/|compare$)/;
  // A slide shows its buttons for this long after the pointer has moved.
  const POINTER_MS = 3000;

  const { talk, stopAddress } = window.projectorPage;
  const { pathname: path } = location;
  const query = new URLSearchParams(location.search);
  const { dataset } = document.documentElement;
  // A window without an opener loses its name, so the desk passes that in the address.
  if (location.hash === "#projector") {
    window.name = "projector";
    history.replaceState(null, "", path + location.search);
  }
  const isDedicated = window.name === "projector";
  const isAtStop = path === stopAddress.pathname && query.get("scene") === stopAddress.searchParams.get("scene");
  const isInTalk = talk.stops > 0 && (isAtStop || CLASS_PAGES.test(path) || (talk.stop > 0 && query.has("present")));
  const hasStop = isInTalk && talk.stop > 0 && path !== "/talk";

  const create = (tag, properties, testid) => {
    const element = Object.assign(document.createElement(tag), properties);
    if (testid) element.dataset.testid = testid;
    return element;
  };

  // A run's page does not know the question, and the console does not know the stop.
  const headline = () => {
    if (talk.question && RUN_PAGES.test(path)) return [talk.question, ""];
    return hasStop && path === "/dashboard" && !query.has("scene") ? [talk.title, talk.caption] : [];
  };

  // The additions are the body's last elements, where hydration ignores them.
  const decorate = () => {
    const [title, caption] = headline();
    if (title) {
      const head = create("aside", { className: "slide-head", ariaLabel: "Slide" }, "slide-headline");
      head.append(create("strong", { textContent: title }), create("p", { textContent: caption }));
      document.body.append(head);
    }
    if (!hasStop) return;
    const position = create("aside", { className: "talk-position", ariaLabel: "Talk" });
    position.append(create("span", { textContent: `Stop ${talk.stop} of ${talk.stops}` }, "talk-position"));
    // A shared server has this button on the desk.
    if (!("shared" in dataset)) {
      const restart = position.appendChild(create("form", { method: "post", action: "/talk/restart" }));
      restart.append(create("button", { textContent: "Start the talk again" }, "slide-restart"));
    }
    document.body.append(position);
  };

  let pointerTimer;
  const showButtons = ({ movementX, movementY, type }) => {
    if (type === "pointermove" && !movementX && !movementY) return;
    dataset.pointer = "";
    clearTimeout(pointerTimer);
    pointerTimer = setTimeout(() => delete dataset.pointer, POINTER_MS);
  };

  if (!DESK.test(path) && !query.has("follow") && !query.has("buy")) {
    window.slide = { isDedicated, isInTalk, create };
    if (hasStop) dataset.talkStop = talk.stop;
    if (talk.question && stopAddress.pathname.startsWith("/lessons/")) dataset.lessonQuestion = "";
    if (hasStop || (isDedicated && CLASS_PAGES.test(path))) dataset.slide = isAtStop && talk.caption ? "title" : "";
    // The list of stops scrolls, and the first press must start the talk.
    if (path === "/talk") dataset.stopList = "";
    addEventListener("DOMContentLoaded", decorate);
    for (const type of ["pointermove", "pointerdown"]) addEventListener(type, showButtons);
  }
}
