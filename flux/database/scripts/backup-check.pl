#!/usr/bin/env perl
# Checks the backups in this region's bucket and in its replica, without asking the database. docs/operate/backups.md lists the rules.
# Usage: backup-check.pl --days=RETENTION [--replica=BUCKET]
use v5.30;
use warnings;
use experimental 'signatures';

use FindBin;
use Getopt::Long qw(GetOptions);
use List::Util   qw(max min);
use POSIX        qw(strftime);

use lib $FindBin::Bin;
use Backup;
use Bucket;

use constant {
    HOUR => 3600,
    DAY  => 86_400,
    # Reading the replica is billed as traffic between regions.
    SAMPLE_BYTES => 256 << 20,
};

GetOptions('days=i' => \my $days, 'replica:s' => \my $replica) or exit 1;
die "Pass --days.\n" if !$days;
# The expiry counts versions, which run ahead of the clock at each recovery.
my $retention = 0.9 * $days * DAY;

sub format_time ($time) { return strftime('%Y-%m-%dT%H:%M:%SZ', gmtime $time) }

# Returns when a file was overwritten, or hidden within its retention.
sub damage_time ($file) {
    return                      if $file->{key} =~ m{^data/[^/]+/properties/};
    return $file->{overwritten} if $file->{overwritten};
    return $file->{hidden}      if $file->{hidden} && $file->{hidden} < $file->{written} + $retention;
    return;
}

# Nothing undoes such a change, so it counts for three days. It would otherwise hide new problems for a month.
sub check_changes ($bucket) {
    my @times = grep { $_ > time - 3 * DAY } map { damage_time($_) } $bucket->originals('');
    die sprintf "%d files were hidden or overwritten, the first at %s.\n", scalar @times, format_time(min @times) if @times;
    return;
}

sub check_newest_backup ($bucket, $prefix) {
    my ($name) = reverse grep { /^\Q$prefix\E-\d{8}-\d{6}$/ } Backup::names($bucket) or die "It has no backup.\n";
    my $backup = Backup->new($bucket, $name);
    my $range  = $backup->restorable;
    my $log    = $range && $range->{log} or die "$name has no complete snapshot with a log.\n";
    die "The log of $name ends at ${\ format_time($log->{written})}.\n" if $log->{written} < time - HOUR;
    my ($index) = $bucket->originals("backups/$name");
    die "The log of $name is missing before ${\ format_time($log->{started})}.\n"
      if $log->{started} > max($index->{written} + HOUR, time - $retention);

    my $result = $backup->verify($range->{last}, SAMPLE_BYTES);
    # `restore` always copies from another region.
    die "$name cannot be restored in place: $result->{obstacle}.\n" if $result->{obstacle} && !$bucket->is_remote;
    if ($ENV{NEEDS_MASTER_KEY}) {
        my $key = $result->{clusterKey} // die "The Secret master-key-fingerprint does not exist.\n";
        die "$name records another master key than this cluster's, or none.\n" if "$result->{masterKeys}->@*" ne $key;
    }
    return "$name is complete until ${\ format_time($log->{written})}. Decoded $result->{readFiles} of $result->{files} files.\n";
}

my @urls = ($ENV{FDB_BACKUP_URL});
push @urls, $urls[0] =~ s/([?&]bucket=)[^&]+/$1$replica/r if $replica;
my $has_failed = 0;
for my $url (@urls) {
    my $summary = eval {
        my ($bucket, $prefix) = Bucket->from_url($url);
        check_changes($bucket);
        check_newest_backup($bucket, $prefix);
    };
    $has_failed = 1 if !$summary;
    printf '%s: %s', $url =~ /[?&]bucket=([^&]+)/, $summary // "FAILED. $@";
}
exit $has_failed;
