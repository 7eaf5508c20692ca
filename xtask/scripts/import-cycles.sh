#!/usr/bin/env bash
# Fails if Rust files import each other in a circle, and names them. A module and those below it may use each other.
set -euo pipefail

# shellcheck disable=SC2016 # the variables are those of Perl
git ls-files -z '*/src/*.rs' ':!*/generated/*' ':!*tests/*' ':!*tests.rs' | xargs -0 perl -0777 -ne '
  sub module { $_[0] =~ s{(/(mod|lib|main))?\.rs$}{}r }
  my ($own, $root) = (module($ARGV), $ARGV =~ m{^(.*?/src)/});
  s/^#\[cfg\(test\)\]\nmod \w+ \{.*//ms;
  s{//.*}{}g;
  # Spell out `a::{b, c}` as `a::b, a::c`, from the inside.
  1 while s/([\w:]+::)\{([^{}]*)\}/my $prefix = $1; join ",", map "$prefix$_", $2 =~ m{[\w:]+}g/e;
  for my $path (/(?<![\w:])((?:crate|super)(?:::\w+)+)/g) {
    my $used = $own;
    for my $name (split /::/, $path) {
      if ($name eq "crate") { $used = $root }
      elsif ($name eq "super") { $used =~ s{/[^/]+$}{} }
      elsif (-f "$used/$name.rs" || -f "$used/$name/mod.rs") { $used .= "/$name" }
      else { last }
    }
    print "$own $used\n" unless index("$own/", "$used/") == 0 || index("$used/", "$own/") == 0;
  }' | tsort >/dev/null
