# shellcheck shell=bash
# Sourced by ./dev: finds or installs the browsers of the tests.

# Debian's name for the package and for the program.
readonly HEADLESS_CHROMIUM=chromium-headless-shell
readonly SYSTEM_CHROMIUMS=("$HEADLESS_CHROMIUM" chromium chromium-browser google-chrome
    /Applications/{Chromium.app/Contents/MacOS/Chromium,"Google Chrome.app/Contents/MacOS/Google Chrome"})

# Runs a command with a folder of our own for Playwright's browsers, because an installation removes older ones.
with_playwright() (cd end2end && PLAYWRIGHT_BROWSERS_PATH=$TOOLS/browsers "$@")

# Prints the path that Playwright's own Chromium has once it is downloaded.
downloaded_chromium() { with_playwright node --print "require('playwright-core').chromium.executablePath()" 2>/dev/null; }

# path_if_it_starts PROGRAM: Ubuntu's chromium-browser may only ask for a snap, and a download may lack its libraries.
path_if_it_starts() { have "$1" && "$1" --version >/dev/null 2>&1 && command -v "$1"; }

# Prints the path of a Chromium that starts.
find_chromium() {
    local name
    for name in "${INTERLEAVE_CHROMIUM:-}" "${SYSTEM_CHROMIUMS[@]}"; do
        if path_if_it_starts "$name"; then return; fi
    done
    path_if_it_starts "$(downloaded_chromium)"
}

use_chromium() {
    INTERLEAVE_CHROMIUM=$(find_chromium) || fail "the browser tests have no Chromium that starts. Install Chrome, or set INTERLEAVE_CHROMIUM to its path.
    If Playwright has downloaded one, get its libraries: cd end2end && npx playwright install-deps chromium"
    export INTERLEAVE_CHROMIUM
}

# The Chromium without windows takes half the time, so CI gets it even where there is another.
need_chromium() {
    if [ "${CI:-}" != true ] && find_chromium >/dev/null; then return; fi
    if can_install; then
        (install_packages "the browser tests" "$HEADLESS_CHROMIUM") || note "looking for another Chromium"
    fi
    if ! find_chromium >/dev/null; then
        say "downloading Playwright's Chromium into $TOOLS/browsers"
        with_playwright npx playwright install --no-shell chromium || note "the download has failed"
    fi
    use_chromium
}

need_firefox_and_webkit() {
    have "${INTERLEAVE_FIREFOX:-firefox-esr}" ||
        install_packages "the tests in Firefox (or set INTERLEAVE_FIREFOX)" firefox-esr
    if ! have WebKitWebDriver || ! have Xvfb; then install_packages "the tests in WebKit" webkit2gtk-driver xvfb; fi
}

# A missing browser fails these steps, and stops no test that needs none.
attempt_browsers() {
    after "node modules" attempt "chromium" need_chromium
    if is_full_tier; then attempt "firefox and webkit" need_firefox_and_webkit; fi
}
