# shellcheck shell=bash
# Sourced by ./dev: runs the two compilers of a build as jobs, and shows how far they are.

# Seconds between two progress lines in a log. On a terminal the line is rewritten twice a second.
readonly PROGRESS_LOG_PERIOD=30

# run_build LOG COMMAND...: the body of a build's job, which saves its exit status beside its log.
run_build() {
    status_file=$1.status
    trap 'echo $? >"$status_file"' EXIT
    "${@:2}" >"$1" 2>&1
}

# await_build JOB LOG: waits for the job, shows its messages, and returns its exit status.
await_build() {
    local status=0
    wait "$1" 2>/dev/null || status=$?
    # Bash forgets an ended job once a later command gets the same process id, as happens on a busy machine.
    [ "$status" != 127 ] || status=$(cat "$2.status")
    show_messages "$2"
    return "$status"
}

# count_crates ARGS..: how many crates `cargo build ARGS..` compiles from an empty target folder.
count_crates() {
    cargo tree --edges normal,build --prefix none --format '{p}' "$@" 2>/dev/null |
        awk 'NF { print $1, $2 }' | sort -u | wc -l
}

# progress_of JOB LOG TOTAL: how far the build JOB is, which writes LOG.
progress_of() {
    local running=0
    if kill -0 "$1" 2>/dev/null; then running=1; fi
    awk -v running="$running" -v total="$3" '
        /compiling the standard library/ { stage = "standard library" }
        $1 == "Compiling" { stage = sprintf("%d of at most %d crates (%s)", ++count, total, $2) }
        /making the site/ { stage = "site" }
        $1 == "Finished" { finished = 1 }
        END { print running ? (stage ? stage : "starting") : (finished ? "done" : "failed") }
    ' "$2"
}

# follow_build HOST_JOB HOST_LOG PAGE_JOB PAGE_LOG HOST_PACKAGES HOST_NAME: prints the progress until both jobs have ended.
follow_build() {
    local began=$SECONDS logged=$SECONDS host_total='' page_total='' line
    while kill -0 "$1" 2>/dev/null || kill -0 "$3" 2>/dev/null; do
        sleep 0.5
        # A build that has nothing to do ends before this.
        [ $((SECONDS - began)) -ge 3 ] || continue
        if [ -z "$host_total" ]; then
            host_total=$(count_crates "$5") || host_total=0
            page_total=$(count_crates -p app --no-default-features --features hydrate --target wasm32-unknown-unknown) || page_total=0
        fi
        line="    $(((SECONDS - began) / 60)) min; $6: $(progress_of "$1" "$2" "$host_total"); page: $(progress_of "$3" "$4" "$page_total")"
        if [ -t 2 ]; then
            printf '\r\033[K%.*s' "$(($(tput cols 2>/dev/null || echo 80) - 1))" "$line" >&2
        elif [ $((SECONDS - logged)) -ge "$PROGRESS_LOG_PERIOD" ]; then
            logged=$SECONDS
            printf '%s\n' "$line" >&2
        fi
    done
    [ ! -t 2 ] || printf '\r\033[K' >&2
}

# show_messages LOG: what the compiler said, without its list of crates and its JSON.
show_messages() {
    grep -Ev '^ *(Compiling|Downloading|Downloaded|Updating|Adding|Locking|Blocking) |^\{"reason":' "$1" >&2 || true
}
