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

// In a presentation pictures are as high as the window has room for: they are drawn anew, as for another theme.
addEventListener("resize", function () {
    if (document.querySelector(".presenting")) {
        dispatchEvent(new Event("themechange"));
    }
});

// Paper is light, and a canvas does not follow the style sheet.
(function () {
    var root = document.documentElement;
    addEventListener("beforeprint", function () {
        root.setAttribute("data-printed", "");
        document.querySelector(".compare-asked")?.setAttribute("open", "");
        dispatchEvent(new Event("themechange"));
    });
    addEventListener("afterprint", function () {
        root.removeAttribute("data-printed");
        dispatchEvent(new Event("themechange"));
    });
})();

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
