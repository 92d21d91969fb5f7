// Brings the page to life once it has been painted: reading comes first, and a slow line carries the text, the style and
// the letters before it carries the program.
(function () {
    // A program that does not come, or stops, would leave a page that looks alive.
    const fallen = () => document.getElementById("fallen")?.removeAttribute("hidden");
    const isOurs = (error) => error instanceof WebAssembly.RuntimeError;
    addEventListener("error", (event) => isOurs(event.error) && fallen());
    addEventListener("unhandledrejection", (event) => isOurs(event.reason) && fallen());
    // WebKit aborts the downloads of a page that is left, and Back returns that page from its cache.
    addEventListener("pageshow", (event) => {
        const isWorking = document.body.dataset.hydrated === "true" && !document.querySelector("#fallen:not([hidden])");
        if (event.persisted && !isWorking) location.reload();
    });
    // The program begins with what the server wrote into the fields: what was chosen before it came is chosen once more.
    const early = new Map();
    const note = ({ target }) => {
        // A slider stands for the field beside it.
        const field = target.closest(".number")?.querySelector("[name]") ?? target;
        early.delete(field.id);
        if (field.id && field.type === "checkbox" && !field.name) early.set(field.id, field.checked);
        else if (field.id && field.name) early.set(field.id, target.value);
    };
    addEventListener("input", note);
    addEventListener("listening", async () => {
        removeEventListener("input", note);
        for (const [id, value] of early) {
            const field = document.getElementById(id);
            // Another scenario has other fields and other strategies.
            if (!field || (field.options && ![...field.options].some((option) => option.value === value))) continue;
            if (typeof value === "boolean") {
                if (field.checked !== value) field.click();
                continue;
            }
            field.value = value;
            for (const kind of ["input", "change"]) field.dispatchEvent(new Event(kind, { bubbles: true }));
            await new Promise((drawn) => setTimeout(drawn));
        }
    });
    // A press on a link that starts a run waits for the program, which starts it. A second press follows the link.
    let held;
    const hold = (event) => {
        const link = event.target.closest("[data-starts-run]");
        if (!link || held || event.ctrlKey || event.metaKey || event.shiftKey) return;
        event.preventDefault();
        held = link;
        link.setAttribute("aria-busy", "true");
    };
    const release = () => {
        removeEventListener("click", hold, true);
        held?.removeAttribute("aria-busy");
        held?.click();
    };
    addEventListener("click", hold, true);
    addEventListener("listening", release, { once: true });
    const wake = () => {
        // Both come at once, not one after the other.
        const program = fetch("WASM", { credentials: "same-origin" });
        import("GLUE")
            .then((glue) => glue.default({ module_or_path: program }).then(() => glue.hydrate()))
            .catch((error) => {
                fallen();
                release();
                throw error;
            });
    };
    const painted = () => requestAnimationFrame(() => setTimeout(wake, 0));
    // A page in the background is not painted: it wakes when somebody comes to look.
    if (document.readyState === "complete") painted();
    else addEventListener("load", painted, { once: true });
})();
