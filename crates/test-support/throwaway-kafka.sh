#!/usr/bin/env bash
# Runs a command beside an Apache Kafka server, one KRaft node, that exists for it alone.
#
#   throwaway-kafka.sh COMMAND [ARGS...]   INTERLEAVE_TEST_KAFKA holds host:port
#   throwaway-kafka.sh --find              succeeds when Java and Kafka are here
#   throwaway-kafka.sh --fetch             copies Apache's jars into the cache, with Maven
#
# The server is stopped and its folder removed when the command ends, however it ends. The exit status is
# the command's. KAFKA_JARS names another folder with Kafka's jars, such as `libs` of a release. It needs Java 17.
#
# For a restart, kill the process in $INTERLEAVE_TEST_KAFKA_FOLDER/pid, and start $INTERLEAVE_TEST_KAFKA_FOLDER/run.
#
# KAFKA_TLS names a folder of throwaway-certificates.sh. The server then keeps Kafka's default timeouts, and also listens on
# INTERLEAVE_TEST_KAFKA_TLS, for PLAIN and SCRAM-SHA-512 over TLS. The user `shop` may do everything and `reader` nothing;
# the password of each is its name and `-secret`. Like some clusters, it compresses topics with zstd by default.
#
# The program embeds this script for `--engine kafka=temporary`.
set -euo pipefail

readonly VERSION=4.4.0
# Below the range from which the kernel hands out ports for outgoing connections.
readonly PORT_MIN=20000
readonly PORT_MAX=32000
# A random port is sometimes taken; five failures in a row have another cause.
readonly PORT_ATTEMPTS_MAX=5
readonly START_SECONDS_MAX=120
# Any 16 bytes in base64.
readonly CLUSTER_ID=aW50ZXJsZWF2ZS10ZXN0cw
# Kafka's defaults would make each rebalance and each lost member cost seconds.
readonly REBALANCE_DELAY_MS=0
readonly SESSION_MS_MIN=100

fail() {
    echo "throwaway-kafka: $*" >&2
    exit 1
}

jars=${KAFKA_JARS:-${XDG_CACHE_HOME:-$HOME/.cache}/interleave/kafka-$VERSION}

# macOS has a command `java` even without Java, so the command is tried.
find_programs() { compgen -G "$jars/kafka_2.13-*.jar" >/dev/null && java -version >/dev/null 2>&1; }

# The folder gets its name last, so that an interrupted download is not found.
fetch() {
    mkdir -p "$jars.partial"
    cat >"$jars.partial/pom.xml" <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>interleave</groupId><artifactId>throwaway-kafka</artifactId><version>0</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>$VERSION</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
    mvn --batch-mode --quiet --file "$jars.partial/pom.xml" -DoutputDirectory=. \
        org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies >"$jars.partial/maven.log" 2>&1 ||
        fail "Maven could not download Kafka $VERSION: $(grep -m 1 ERROR "$jars.partial/maven.log" || tail -n 1 "$jars.partial/maven.log")"
    [ ! -e "$jars" ] || rmdir "$jars" || fail "$jars holds files, but not Kafka's jars"
    mv "$jars.partial" "$jars"
}

# configure PORT: the next port is the controller's.
configure() {
    cat >"$folder/server.properties" <<PROPERTIES
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://127.0.0.1:$1,CONTROLLER://127.0.0.1:$(($1 + 1))
advertised.listeners=PLAINTEXT://127.0.0.1:$1
controller.listener.names=CONTROLLER
controller.quorum.voters=1@127.0.0.1:$(($1 + 1))
log.dirs=$folder/data
log.index.size.max.bytes=65536
log.cleaner.dedupe.buffer.size=2097152
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
PROPERTIES
    if [ -n "${KAFKA_TLS:-}" ]; then
        configure_tls "$1"
    else
        printf '%s\n' "group.initial.rebalance.delay.ms=$REBALANCE_DELAY_MS" "group.min.session.timeout.ms=$SESSION_MS_MIN"
    fi >>"$folder/server.properties"
}

# configure_tls PORT: prints settings that replace earlier ones. The listener's port is the one after the controller's.
configure_tls() {
    { openssl pkcs8 -topk8 -nocrypt -in "$KAFKA_TLS/server.key" && cat "$KAFKA_TLS/server.pem"; } >"$folder/keystore.pem"
    cat <<PROPERTIES
listeners=PLAINTEXT://127.0.0.1:$1,CONTROLLER://127.0.0.1:$(($1 + 1)),SASL_SSL://127.0.0.1:$(($1 + 2))
advertised.listeners=PLAINTEXT://127.0.0.1:$1,SASL_SSL://localhost:$(($1 + 2))
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
ssl.keystore.type=PEM
ssl.keystore.location=$folder/keystore.pem
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\
    user_shop="shop-secret" user_reader="reader-secret";
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
compression.type=zstd
super.users=User:ANONYMOUS;User:shop
PROPERTIES
}

# write_run COMMAND...: writes the script that becomes the server.
write_run() {
    # shellcheck disable=SC2016 # The new script expands it.
    printf '#!/usr/bin/env bash\necho $$ >%q\nexec %s>%q 2>&1\n' "$folder/pid" "$(printf '%q ' "$@")" "$folder/log" >"$folder/run"
    chmod +x "$folder/run"
}

is_ready() { grep -q 'Kafka Server started' "$folder/log"; }

start_on() {
    local waited
    local java=(java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData
        -Djava.net.preferIPv4Stack=true "-Djava.io.tmpdir=$folder" -cp "$jars/*")
    configure "$1"
    rm -rf "$folder/data"
    "${java[@]}" kafka.tools.StorageTool format --cluster-id "$CLUSTER_ID" --config "$folder/server.properties" \
        ${KAFKA_TLS:+--add-scram 'SCRAM-SHA-512=[name=shop,password=shop-secret]'} \
        >"$folder/log" 2>&1 || fail "Kafka's folder could not be formatted: $(tail -n 20 "$folder/log")"
    write_run "${java[@]}" kafka.Kafka "$folder/server.properties"
    "$folder/run" &
    server=$!
    for ((waited = 0; waited < START_SECONDS_MAX * 10; waited++)); do
        if is_ready; then return; fi
        kill -0 "$server" 2>/dev/null || break
        sleep 0.1
    done
    stop_server
    return 1
}

start_server() {
    local attempt port
    for ((attempt = 0; attempt < PORT_ATTEMPTS_MAX; attempt++)); do
        port=$((PORT_MIN + RANDOM % (PORT_MAX - PORT_MIN)))
        if start_on "$port"; then
            export INTERLEAVE_TEST_KAFKA=127.0.0.1:$port INTERLEAVE_TEST_KAFKA_FOLDER=$folder
            [ -z "${KAFKA_TLS:-}" ] || export INTERLEAVE_TEST_KAFKA_TLS=localhost:$((port + 2))
            return
        fi
    done
    fail "Kafka did not start: $(tail -n 20 "$folder/log")"
}

# Its data is thrown away, so it needs no orderly shutdown.
stop_server() {
    local process
    [ -n "$server" ] || return 0
    # After a restart, the file names the new process.
    for process in $(jobs -p) $(cat "$folder/pid" 2>/dev/null); do kill -KILL "$process" 2>/dev/null || true; done
    rm -f "$folder/pid"
    wait "$server" 2>/dev/null || true
    server=
}

remove_server() {
    stop_server
    rm -rf "$folder"
}

[ $# -gt 0 ] || fail "usage: throwaway-kafka.sh COMMAND [ARGS...]"
case $1 in
--find)
    find_programs
    exit
    ;;
--fetch)
    find_programs || fetch
    exit
    ;;
esac
find_programs ||
    fail "Java or Kafka is missing. Install Java 17, and set KAFKA_JARS to the folder libs of a Kafka release; in a clone, ./dev full gets them"
server=
folder=$(mktemp -d "${TMPDIR:-/tmp}/interleave-kafka.XXXXXX")
trap remove_server EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
start_server
"$@"
