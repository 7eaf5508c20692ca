# shellcheck shell=bash
# Functions that install the tools of CI jobs on Linux. They write into the current directory.

terraform_version=1.11.4
tofu_version=1.12.6
# The versions in Flux. A runner may have others, which render differently.
kustomize_version=5.8.1
helm_version=4.2.4

# A release records these, so that jobs need not trust the download servers. Other archives get the checksum from their server.
recorded_checksums='
'

fail() {
  echo "error: $*" >&2
  exit 1
}

download() { # URL FILE
  curl --fail --silent --show-error --location --proto-redir =https --retry 3 --max-time 900 --output "$2" "$1"
}

# Sets the variables `url`, `archive`, `checksums` and `program`.
locate() { # TOOL ARCHITECTURE
  program=$1
  case $1 in
    terraform)
      url=https://releases.hashicorp.com/terraform/$terraform_version
      archive=terraform_${terraform_version}_linux_$2.zip checksums=terraform_${terraform_version}_SHA256SUMS
      ;;
    tofu)
      url=https://github.com/opentofu/opentofu/releases/download/v$tofu_version
      archive=tofu_${tofu_version}_linux_$2.tar.gz checksums=tofu_${tofu_version}_SHA256SUMS
      ;;
    kustomize)
      url=https://github.com/kubernetes-sigs/kustomize/releases/download/kustomize%2Fv$kustomize_version
      archive=kustomize_v${kustomize_version}_linux_$2.tar.gz checksums=checksums.txt
      ;;
    helm)
      url=https://get.helm.sh archive=helm-v$helm_version-linux-$2.tar.gz
      checksums=$archive.sha256sum program=linux-$2/helm
      ;;
  esac
}

# Prints the line of `archive` from a list of checksums, or fails.
select_checksum() {
  awk -v name="$archive" '$2 == name { print; found = 1 } END { exit !found }'
}

published_checksum() {
  download "$url/$checksums" checksums && select_checksum <checksums
}

install_tool() { # TOOL DIRECTORY
  locate "$1" "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')"
  download "$url/$archive" "$archive"
  if select_checksum <<<"$recorded_checksums" >recorded; then
    sha256sum --check --quiet recorded ||
      fail "$archive does not have the checksum that the release has recorded. Run the job again, and then report it to $url."
  else
    published_checksum | sha256sum --check --quiet || fail "$archive does not have its published checksum. Run the job again."
  fi
  case $archive in
    *.zip) unzip -q "$archive" "$program" ;;
    *) tar -xzf "$archive" ;;
  esac
  install "$program" "$2"
}
