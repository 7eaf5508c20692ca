# shellcheck shell=bash disable=SC2034,SC2154
# What release-plugin.sh and release-provider.sh share. They define `root` and `usage`.

fail() {
  printf 'error: %s\n' "$1" >&2
  exit 1
}

if command -v sha256sum >/dev/null; then sum=(sha256sum); else sum=(shasum -a 256); fi

# Prints bytes of a file in hex.
bytes() { # FILE OFFSET COUNT
  od -An -v -tx1 -j "$2" -N "$3" "$1" | tr -d ' \n'
}

# Prints the platform of an ELF, Mach-O or PE program.
platform_of() {
  local header
  case $(bytes "$1" 0 4) in
    7f454c46)
      case $(bytes "$1" 18 2) in 3e00) echo linux_amd64 ;; b700) echo linux_arm64 ;; esac
      ;;
    cffaedfe)
      case $(bytes "$1" 4 4) in 07000001) echo darwin_amd64 ;; 0c000001) echo darwin_arm64 ;; esac
      ;;
    4d5a*)
      header=$((16#$(bytes "$1" 61 1)$(bytes "$1" 60 1)))
      case $(bytes "$1" $((header + 4)) 2) in 6486) echo windows_amd64 ;; 64aa) echo windows_arm64 ;; esac
      ;;
  esac
}

# Checks the arguments, and sets `tag`, `version`, `directory`, `epoch`, and the arrays `platforms` and `programs`.
read_arguments() { # vVERSION DIRECTORY PLATFORM=PROGRAM...
  case ${1:-} in -h | --help) usage && exit ;; esac
  if [ $# -lt 3 ]; then
    usage >&2
    exit 2
  fi
  tag=$1 version=${1#v} directory=$2
  shift 2

  local number='(0|[1-9][0-9]*)' cargo_version argument platform program actual other
  [[ $tag =~ ^v$number\.$number\.$number(-[0-9A-Za-z.-]+)?$ ]] ||
    fail "'$tag' is not a release tag: use v and three numbers, such as v0.1.0"
  cargo_version=$("$root/scripts/version.sh")
  [ "$version" = "$cargo_version" ] || fail "the tag is $tag, but Cargo.toml has version $cargo_version"
  if [ -e "$directory" ] && [ -n "$(ls -A "$directory")" ]; then
    fail "'$directory' is not empty: choose an empty or new directory"
  fi

  platforms=()
  programs=()
  for argument in "$@"; do
    platform=${argument%%=*} program=${argument#*=}
    case $platform=$program in
      darwin_amd64=?* | darwin_arm64=?* | linux_amd64=?* | linux_arm64=?* | windows_amd64=?* | windows_arm64=?*) ;;
      *) fail "'$argument': use PLATFORM=PROGRAM, such as linux_amd64=target/release/PROGRAM" ;;
    esac
    [ -f "$program" ] || fail "$platform: '$program' does not exist: build it first"
    actual=$(platform_of "$program")
    [ "$actual" = "$platform" ] || fail "$platform: '$program' is a program for ${actual:-an unknown platform}"
    for other in ${platforms[@]+"${platforms[@]}"}; do
      [ "$other" != "$platform" ] || fail "$platform is specified twice"
    done
    platforms+=("$platform")
    programs+=("$program")
  done

  epoch=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct 2>/dev/null || echo 315619200)}
}
