#!/usr/bin/env bash
# Makes a test CA and a server certificate for `localhost`, valid for two days.
#
#   throwaway-certificates.sh FOLDER   writes ca.pem, server.pem and server.key into that existing folder
#
# Give the folder to throwaway-postgres.sh as PG_TLS, or to the other scripts as NATS_TLS, KAFKA_TLS or RABBITMQ_TLS.
set -euo pipefail

fail() {
    echo "throwaway-certificates: $*" >&2
    exit 1
}

quietly() {
    local output
    output=$(openssl "$@" 2>&1) || fail "openssl $1 failed: $output"
}

[ $# -eq 1 ] || fail "usage: throwaway-certificates.sh FOLDER"
command -v openssl >/dev/null || fail "openssl is missing; on Debian: apt-get install openssl"
cd "$1"
printf '%s\n' '[req]' 'distinguished_name = name' '[name]' \
    '[ca]' 'basicConstraints = critical, CA:TRUE' 'keyUsage = keyCertSign' \
    '[server]' 'subjectAltName = DNS:localhost' 'extendedKeyUsage = serverAuth' >openssl.cnf
quietly ecparam -name prime256v1 -genkey -noout -out ca.key
quietly ecparam -name prime256v1 -genkey -noout -out server.key
quietly req -config openssl.cnf -x509 -new -sha256 -key ca.key -subj "/CN=Interleave test CA $$" -days 2 -extensions ca -out ca.pem
quietly req -config openssl.cnf -new -sha256 -key server.key -subj /CN=localhost -out server.csr
quietly x509 -req -sha256 -in server.csr -CA ca.pem -CAkey ca.key -set_serial 1 -days 2 \
    -extfile openssl.cnf -extensions server -out server.pem
rm ca.key server.csr openssl.cnf
