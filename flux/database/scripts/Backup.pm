# A backup as its agents wrote it. They write each snapshot, range and log file once, so its first version is the right one.
# They overwrite only `properties`, a summary that this module ignores.
# The layout is that of apple/foundationdb 7.3.79, fdbclient/BackupContainerFileSystem.actor.cpp.
package Backup;

use v5.30;
use warnings;
use experimental 'signatures';

use File::Temp;
use JSON::PP;
use List::Util qw(all first max shuffle sum0 uniq);

use Blocks;
use Bucket;

use constant {
    VERSIONS_PER_FOLDER => 100_000_000_000,
    # More than a log file spans.
    VERSIONS_PER_LOG => 1_000_000_000,
    # A batch must fit into the scratch volume, and start before its signatures expire.
    BATCH_BYTES => 256 << 20,
    BATCH_FILES => 200,
    # A restore must not wait longer for its check.
    READ_SECONDS => 600,
};

# With `$written_before`, it ignores files that were added later.
sub new ($class, $bucket, $name, $written_before = undef) {
    return bless { bucket => $bucket, name => $name, prefix => "data/$name/", written_before => $written_before }, $class;
}

# Returns the names of the backups in a bucket, the oldest first.
sub names ($bucket) {
    return map { $_->{key} =~ m{^backups/([\w-]+)\z}a } $bucket->originals('backups/');
}

# Returns the fingerprint of this cluster's master key, or `undef` while its Secret does not exist.
sub cluster_key () {
    my $path = $ENV{MASTER_KEY_FINGERPRINT_FILE};
    return undef if !$path || !-e $path;
    my ($fingerprint) = Bucket::read_file($path) =~ /^([0-9a-f]{64})$/ or die "$path has no fingerprint.\n";
    return $fingerprint;
}

# Returns the names of the empty objects in `timeline` or `master-key`.
sub notes ($self, $folder) {
    return map { $_->{key} =~ m{/([\w-]+)\z}a } $self->_files("$folder/");
}

# Returns the last range of versions that can be restored, from `first` to `last`, with its `log` and the `bytes` of its last
# snapshot. Returns `undef` if there is none.
sub restorable ($self) {
    my @logs = _contiguous($self->_logs('logs/'));
    my $range;
    for my $snapshot ($self->_snapshots) {
        my $log = first { _covers($_, $snapshot->{begin}, $snapshot->{end}) } @logs;
        next if !$log && $snapshot->{begin} != $snapshot->{end};
        my $last = $log ? $log->{end} - 1 : $snapshot->{end};
        $range = { first => $snapshot->{end}, last => $last, log => $log } if !$range || $range->{last} != $last;
        $range->{bytes} = $snapshot->{bytes};
    }
    return $range;
}

# Fails unless the bucket has all files for a version. Decodes them in random order, until a limit is reached.
sub verify ($self, $version, $max_bytes = undef) {
    my @files    = $self->_files_for($version);
    my @unread   = shuffle @files;
    my $deadline = time + READ_SECONDS;
    my @read;
    while (@unread && time < $deadline && !($max_bytes && _size(@read) >= $max_bytes)) {
        my %batch = $self->_read_batch(\@unread, File::Temp->newdir);
        push @read, values %batch;
    }
    return {
        files      => scalar @files,
        bytes      => _size(@files),
        readFiles  => scalar @read,
        readBytes  => _size(@read),
        obstacle   => scalar $self->_obstacle($version, @files),
        masterKeys => [ $self->notes('master-key') ],
        clusterKey => cluster_key(),
    };
}

# Decodes all files for a version, and copies them into a new backup.
sub copy ($self, $version, $bucket, $name) {
    my @files = ($self->_files('master-key/'), $self->_files('timeline/'), $self->_files_for($version));
    # First, so that the expiry finds what an interrupted run leaves.
    $bucket->touch("backups/$name");
    while (@files) {
        my $folder = File::Temp->newdir;
        my %batch  = $self->_read_batch(\@files, $folder);
        $bucket->upload(map { ("data/$name/" . $self->_path($batch{$_}), $_) } keys %batch);
    }
    return;
}

# Returns why FoundationDB cannot restore from these files where they are, or nothing.
sub _obstacle ($self, $version, @files) {
    my $changed = grep { $_->{hidden} || $_->{overwritten} } @files;
    return "$changed of its files are hidden or overwritten" if $changed;
    # FoundationDB would prefer them to the logs that were checked.
    return 'it has partitioned logs, which the agents do not write' if $self->_files('plogs/');
    return 'its bucket is in another region'                        if $self->{bucket}->is_remote;

    # Unlike the dry run, a restore reads the index and the properties. It would fail after the database was emptied.
    my $url = $self->{bucket}->url($self->{name});
    open my $describe, '-|', qw(fdbbackup describe --deep --json -d), $url or die "Cannot run fdbbackup: $!\n";
    my $description = join '', <$describe>;
    return 'its index or its properties are damaged' if !close $describe || $description !~ /"FileLevelEncryption":false/;

    my @arguments = ('start', '--dryrun', '-r', $url, '--version', $version);
    open my $dry_run, '-|', 'sh', '-c', 'fdbrestore "$@" 2>&1', 'sh', @arguments or die "Cannot run fdbrestore: $!\n";
    chomp(my @lines = <$dry_run>);
    return if close $dry_run;
    return '`fdbrestore --dryrun` fails: ' . ($lines[-1] // 'no message');
}

# Returns the files of the newest complete snapshot before a version, and the logs from its start to that version.
sub _files_for ($self, $version) {
    my $problem;
    for my $snapshot (reverse grep { $_->{end} <= $version } $self->_snapshots) {
        my @logs = $self->_logs_between($snapshot->{begin}, $version);
        if ($snapshot->{begin} != $version && !first { _covers($_, $snapshot->{begin}, $version) } _contiguous(@logs)) {
            $problem //= 'log files are missing';
            last;
        }
        my @ranges = $self->_ranges($snapshot);
        return (@ranges, @logs, $snapshot) if all { defined } @ranges;
        $problem //= 'files of its snapshot are missing';
    }
    $problem //= 'it has no earlier snapshot';
    die "The backup $self->{name} in ${\ $self->{bucket}->name} cannot restore version $version: $problem.\n";
}

# Returns the files that a snapshot lists, with `undef` for each missing one.
sub _ranges ($self, $snapshot) {
    # The rest of the document has keys of the database, which need not be UTF-8.
    my ($list) = $self->{bucket}->content($snapshot) =~ /"files"\s*:\s*(\[[^\]]+\])/ or die "$snapshot->{key} is corrupt.\n";
    my @paths  = decode_json($list)->@*;
    my %files  = map { ($self->_path($_), $_) } map { $self->_files($_) } uniq map { m{^(kvranges/[^/]+/)} } @paths;
    return @files{@paths};
}

sub _snapshots ($self) {
    my @snapshots;
    for my $file ($self->_files('snapshots/')) {
        next if $file->{key} !~ m{/snapshot,(\d+),(\d+),(\d+)\z};
        push @snapshots, { %$file, begin => 0 + $1, end => 0 + $2, bytes => 0 + $3 };
    }
    return sort { $a->{end} <=> $b->{end} } @snapshots;
}

sub _logs ($self, $folder) {
    my @logs;
    for my $file ($self->_files($folder)) {
        next if $file->{key} !~ m{/log,(\d+),(\d+),[^,]+,\d+\z};
        @$file{qw(begin end)} = (0 + $1, 0 + $2);
        push @logs, $file;
    }
    return @logs;
}

# A month has over 100,000 logs, so this lists only the folders of these versions.
sub _logs_between ($self, $first, $last) {
    use integer;
    my @numbers = max(0, $first - VERSIONS_PER_LOG) / VERSIONS_PER_FOLDER .. $last / VERSIONS_PER_FOLDER;
    my @logs    = map { $self->_logs(sprintf 'logs/%04d/%04d/', $_ / 10_000, $_ % 10_000) } @numbers;
    return grep { $_->{end} > $first && $_->{begin} <= $last } @logs;
}

# Joins log files without a gap between them. Each result has the times when it was `started` and last `written`.
sub _contiguous (@files) {
    my @logs;
    for my $file (sort { $a->{begin} <=> $b->{begin} } @files) {
        if (!@logs || $file->{begin} > $logs[-1]{end}) {
            push @logs, { %$file{qw(begin end written)}, started => $file->{written} };
        }
        $logs[-1]{$_} = max($logs[-1]{$_}, $file->{$_}) for qw(end written);
    }
    return @logs;
}

# Removes the first files from a list, downloads and decodes them, and returns them by their local paths.
sub _read_batch ($self, $files, $folder) {
    my %batch;
    while (@$files && keys %batch < BATCH_FILES && _size(values %batch) < BATCH_BYTES) {
        my $number = @$files;
        $batch{"$folder/$number"} = shift @$files;
    }
    $self->{bucket}->download(%batch);
    while (my ($path, $file) = each %batch) {
        die "The download of $file->{key} is incomplete.\n" if (-s $path || 0) != $file->{size};
        my ($kind, $block_size) = $file->{key} =~ m{/(range|log),[^/]+,(\d+)\z} or next;
        my $offset = Blocks::find_invalid($path, $kind, $block_size);
        die "$file->{key} in ${\ $self->{bucket}->name} is corrupt in the block at byte $offset.\n" if defined $offset;
    }
    return %batch;
}

sub _files ($self, $folder) {
    my $limit = $self->{written_before};
    return grep { !$limit || $_->{written} < $limit } $self->{bucket}->originals($self->{prefix} . $folder);
}

sub _path ($self, $file) { return substr $file->{key}, length $self->{prefix} }

sub _covers ($log, $first, $last) { return $log->{begin} <= $first && $last < $log->{end} }

sub _size (@files) {
    return sum0 map { $_->{size} } @files;
}

1;
