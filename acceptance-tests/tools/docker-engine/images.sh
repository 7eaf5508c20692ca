#!/usr/bin/env bash
# Builds the images for the tests and loads them into a Docker engine, without an image registry.
#   tests/haproxy:1      HAProxy from this machine's release of Debian or Ubuntu
#   registry:VERSION     CNCF Distribution and BusyBox from there too
#   tests/versitygw:1    Versity's S3 gateway, from `cargo xtask tools versitygw`
#   tests/talos:VERSION  a simulated Talos node (../../simulators/sandbox/src/bin/talos-node.rs)
# Usage: images.sh HOST FOLDER REGISTRY_VERSION TALOS_VERSION...
set -euo pipefail

host=$1
work=$(mkdir -p "$2" && cd "$2" && pwd)
here=$(cd "$(dirname "$0")" && pwd)

import() { # NAME ROOT CHANGE...
    local name=$1 root=$2 changes=()
    shift 2
    for change in "$@"; do changes+=(--change "$change"); done
    tar -C "$root" -c . | docker --host "$host" import "${changes[@]}" - "$name" >/dev/null
}

# Copies a program of a package into $work/IMAGE/root, with its libraries.
add_program() { # IMAGE PACKAGE PROGRAM
    local root=$work/$1/root packages=$work/$1/$2/packages unpacked=$work/$1/$2/unpacked
    local package program folder libraries library
    mkdir -p "$root/usr/bin" "$root/tmp" "$packages"
    # The names of the libraries differ between releases, so apt says which ones this machine lacks.
    apt-get install --simulate --reinstall --no-install-recommends "$2" | awk '$1 == "Inst" { print $2 }' |
        (cd "$packages" && xargs apt-get download -qq)
    for package in "$packages"/*.deb; do dpkg -x "$package" "$unpacked"; done
    program=$(find "$unpacked" -type f -path "*bin/$3" -print -quit)
    cp "$program" "$root/usr/bin/"
    folder=lib/$(uname -m)-linux-gnu
    libraries=$(LD_LIBRARY_PATH=$unpacked/usr/$folder:$unpacked/$folder ldd "$program")
    if grep 'not found' <<<"$libraries" >&2; then
        echo "error: $3 needs these libraries, and its packages do not contain them" >&2
        return 1
    fi
    grep -oE '/[^ ]+\.so[^ ]*' <<<"$libraries" | while read -r library; do
        # The image has no cache of the loader, so it finds libraries only in its default folders, not in one such as /opt/gcc/lib.
        local target=/usr/$folder/${library##*/}
        [[ $library != */ld-linux* ]] || target=$library
        mkdir -p "$root$(dirname "$target")"
        cp -L "$library" "$root$target"
    done
}

haproxy() {
    rm -rf "$work/haproxy"
    add_program haproxy haproxy haproxy
    mkdir -p "$work/haproxy/root/usr/local/etc/haproxy"
    import tests/haproxy:1 "$work/haproxy/root" 'ENV PATH=/usr/bin'
}

registry() { # VERSION
    local root=$work/registry/root applet
    rm -rf "$work/registry"
    add_program registry docker-registry docker-registry
    add_program registry busybox busybox
    for applet in cat grep ip sh; do ln -s busybox "$root/usr/bin/$applet"; done
    mkdir -p "$root/etc/ssl/certs"
    echo '{ version: 0.1, storage: { filesystem: { rootdirectory: /var/lib/registry } }, http: { addr: ":5000" } }' >"$root/config.yml"
    import "registry:$1" "$root" 'ENV PATH=/usr/bin' 'ENTRYPOINT ["docker-registry", "serve", "/config.yml"]'
}

versitygw() {
    local root=$work/versitygw
    mkdir -p "$root/app" "$root/data" "$root/tmp"
    cp "$here/../../../.build/bin/versitygw" "$root/app/"
    import tests/versitygw:1 "$root" 'ENTRYPOINT ["/app/versitygw"]'
}

talos() { # VERSION...
    local root=$work/talos version
    mkdir -p "$root/etc" "$root/talos-world"
    rustc --edition 2024 -C target-feature=+crt-static -C opt-level=s -C strip=symbols -o "$root/talos-node" \
        "$here/../../simulators/sandbox/src/bin/talos-node.rs"
    # The program ignores SIGTERM as PID 1, so the image needs another stop signal, which `docker import` cannot set.
    for version in "$@"; do
        printf 'FROM scratch\nCOPY . /\nENV TALOS_VERSION=%s\nSTOPSIGNAL SIGKILL\nENTRYPOINT ["/talos-node"]\n' "$version" |
            DOCKER_BUILDKIT=0 docker --host "$host" build --quiet --tag "tests/talos:$version" --file - "$root" >"$work/build.log" 2>&1 ||
            { cat "$work/build.log" >&2 && return 1; }
    done
}

haproxy
registry "$3"
versitygw
talos "${@:4}"
