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
        dispatchEvent(new Event("themechange"));
    });
    addEventListener("afterprint", function () {
        root.removeAttribute("data-printed");
        dispatchEvent(new Event("themechange"));
    });
    // Whoever goes back, on, or loads a page again has touched it, though it is new (`following.rs`).
    var way = performance.getEntriesByType("navigation")[0];
    if (way && way.type !== "navigate") root.setAttribute("data-revisited", "");
})();
