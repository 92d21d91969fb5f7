// Puts the chosen theme on the document before anything is painted. Without a choice the system decides.
(function () {
    try {
        var theme = localStorage.getItem("theme");
        if (theme === "dark" || theme === "light") {
            document.documentElement.setAttribute("data-theme", theme);
        }
    } catch (_) {
        // Storage may be forbidden; then the system decides.
    }
})();

// A printout of strategies side by side says what was run.
addEventListener("beforeprint", function () {
    document.querySelector(".compare-asked")?.setAttribute("open", "");
});

// Whoever goes back or on to a page has touched it, though it is loaded anew for that (`following.rs`).
(function () {
    var way = performance.getEntriesByType("navigation")[0];
    var went = way && way.type === "back_forward";
    try {
        went = sessionStorage.getItem("went") === location.href || went;
        sessionStorage.removeItem("went");
        // Within one document the page answers with a reload, which alone would not tell.
        addEventListener("popstate", function () {
            sessionStorage.setItem("went", location.href);
        });
    } catch (_) {
        // Storage may be forbidden; then screens follow with the next change.
    }
    if (went) document.documentElement.setAttribute("data-revisited", "");
    if (way && way.type === "reload") document.documentElement.setAttribute("data-reloaded", "");
})();
