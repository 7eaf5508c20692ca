# Decodes the data files of a backup as a restore does (apple/foundationdb 7.3.79, `decodeRangeFileBlock` and
# `decodeMutationLogFileBlock` in fdbclient/FileBackupAgent.actor.cpp).
#
# A block has a header, strings with their lengths, and padding. It has no checksum.
package Blocks;

use v5.30;
use warnings;
use experimental 'signatures';

my %HEADERS = (range => pack('V', 1001), log => pack('V', 2001));

# Returns the offset of the first invalid block of a `range` or `log` file, or nothing.
sub find_invalid ($path, $kind, $block_size) {
    open my $file, '<:raw', $path or die "Cannot read $path: $!\n";
    my $offset = 0;
    while (read($file, my $block, $block_size) // die "Cannot read $path: $!\n") {
        return $offset if !_is_valid($block, $kind);
        $offset += $block_size;
    }
    return;
}

sub _is_valid ($block, $kind) {
    return 0 if substr($block, 0, 4) ne $HEADERS{$kind};
    my $end      = length $block;
    my $position = 4;
    my $strings  = 0;
    while ($position + 4 <= $end && vec($block, $position, 8) != 0xFF) {
        $position += 4 + unpack 'N', substr $block, $position, 4;
        $strings++;
    }
    return 0 if $position > $end || substr($block, $position) =~ /[^\xFF]/;
    # A log has pairs of a key and a value. A range has its first key, and then pairs or its last key.
    return $kind eq 'log' ? $strings % 2 == 0 : $strings >= 2;
}

1;
