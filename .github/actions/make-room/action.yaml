name: Make room
description: Frees disk space and adds swap space. GitHub promises 14 GB of disk, and 8 GB of memory in private repositories.
runs:
  using: composite
  steps:
    - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet /usr/share/swift /usr/local/.ghcup /opt/hostedtoolcache/CodeQL
      shell: bash
    # One crate of the AWS SDK takes 8 GB to compile.
    - run: |
        if (($(free --giga | awk '/^Mem:/ { print $2 }') < 12)); then
          sudo fallocate --length 6G /build.swap
          sudo chmod 600 /build.swap
          sudo mkswap /build.swap
          sudo swapon /build.swap
        fi
      shell: bash
