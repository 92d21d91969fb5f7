# shellcheck shell=bash
# Sourced by the scripts that start ZooKeeper: finds Java, and the jars in Debian's or in Apache's layout.

# Where Debian and Homebrew put the jars. ZOOKEEPER_JARS names another folder, such as `lib` of Apache's release.
readonly USUAL_FOLDERS=(/usr/share/java {/opt/homebrew,/usr/local,/home/linuxbrew/.linuxbrew}/opt/zookeeper/libexec{,/lib})
# Debian keeps the jars of all packages in one folder, so ZooKeeper's must be named.
readonly DEBIAN_JARS=(
    zookeeper zookeeper-jute metrics-core snappy-java findbugs-annotations jackson-core jackson-databind
    jackson-annotations commons-cli commons-io slf4j-api slf4j-simple jetty9-server jetty9-servlet jetty9-http jetty9-io
    jetty9-util jetty9-util-ajax jetty9-security servlet-api netty-all
)

class_path() {
    local folders=("${USUAL_FOLDERS[@]}") folder name path=''
    [ -z "${ZOOKEEPER_JARS:-}" ] || folders=("$ZOOKEEPER_JARS")
    for folder in "${folders[@]}"; do
        if [ -e "$folder/zookeeper.jar" ]; then
            for name in "${DEBIAN_JARS[@]}"; do path+=:$folder/$name.jar; done
            echo "${path#:}"
            return
        elif compgen -G "$folder/zookeeper-[0-9]*.jar" >/dev/null; then
            echo "$folder/*"
            return
        fi
    done
    return 1
}

# macOS has a command `java` even without Java, so the command is tried.
find_programs() { class_path >/dev/null && java -version >/dev/null 2>&1; }
