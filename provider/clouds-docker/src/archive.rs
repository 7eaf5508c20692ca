//! Tar archives (POSIX.1-1988 `ustar`), the only format in which Docker transfers files.

const BLOCK: usize = 512;

/// An entry of an archive.
pub(crate) enum Entry<'a> {
    /// Path and content of a file that everyone can read.
    File(&'a str, &'a [u8]),
    /// Path of a folder.
    Folder(&'a str),
}

/// Creates an archive. Paths can have up to 100 bytes.
pub(crate) fn pack(entries: &[Entry<'_>]) -> Vec<u8> {
    let mut archive = Vec::new();
    for entry in entries {
        let (path, mode, kind, content): (&str, u32, u8, &[u8]) = match entry {
            Entry::File(path, content) => (path, 0o644, b'0', content),
            Entry::Folder(path) => (path, 0o755, b'5', &[]),
        };
        archive.extend(header(path, mode, kind, content.len()));
        archive.extend(content);
        archive.resize(archive.len().next_multiple_of(BLOCK), 0);
    }
    archive.resize(archive.len() + 2 * BLOCK, 0);
    archive
}

fn header(path: &str, mode: u32, kind: u8, size: usize) -> [u8; BLOCK] {
    let mut block = [0; BLOCK];
    let mut put = |at: usize, text: &[u8]| {
        for (place, byte) in block.iter_mut().skip(at).zip(text) {
            *place = *byte;
        }
    };
    put(0, path.as_bytes().get(..100).unwrap_or(path.as_bytes()));
    put(100, format!("{mode:07o}").as_bytes());
    put(108, b"0000000");
    put(116, b"0000000");
    put(124, format!("{size:011o}").as_bytes());
    put(136, b"00000000000");
    put(148, b"        ");
    put(156, &[kind]);
    put(257, b"ustar\x0000");
    let sum: u32 = block.iter().map(|byte| u32::from(*byte)).sum();
    for (place, byte) in block
        .iter_mut()
        .skip(148)
        .zip(format!("{sum:06o}\0").bytes())
    {
        *place = byte;
    }
    block
}

/// Reads an archive in chunks, up to the first file.
#[derive(Default)]
pub(crate) struct Reader {
    buffer: Vec<u8>,
    /// Remaining bytes of the content to skip.
    skip: usize,
}

impl Reader {
    /// Adds a chunk. Returns the name of the first file once it is known.
    pub(crate) fn first_file(&mut self, chunk: &[u8]) -> Option<String> {
        self.buffer.extend_from_slice(chunk);
        loop {
            let passed = self.skip.min(self.buffer.len());
            self.buffer.drain(..passed);
            self.skip -= passed;
            let block = self.buffer.get(..BLOCK)?;
            let kind = block[156];
            let name = text(&block[..100]);
            let size = usize::from_str_radix(text(&block[124..136]).trim(), 8).unwrap_or(0);
            if matches!(kind, b'0' | 0) && !name.is_empty() {
                return Some(name);
            }
            self.skip = BLOCK + size.next_multiple_of(BLOCK);
        }
    }
}

fn text(field: &[u8]) -> String {
    String::from_utf8_lossy(field.split(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_the_first_file_in_chunks_of_any_size() {
        let archive = pack(&[
            Entry::Folder("data/"),
            Entry::Folder("data/bucket/"),
            Entry::File("data/bucket/a", b"x"),
        ]);
        assert_eq!(archive.len() % BLOCK, 0);
        for size in [1, 7, 512, 513, 10_000] {
            let mut reader = Reader::default();
            let first = archive
                .chunks(size)
                .find_map(|chunk| reader.first_file(chunk));
            assert_eq!(
                first.as_deref(),
                Some("data/bucket/a"),
                "in chunks of {size}"
            );
        }
        let empty = pack(&[Entry::Folder("data/")]);
        assert_eq!(Reader::default().first_file(&empty), None);
    }

    #[test]
    fn tar_can_read_the_archive() {
        let archive = pack(&[
            Entry::Folder("etc/"),
            Entry::File("etc/a.cfg", &[b'x'; 700]),
        ]);
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("a.tar");
        std::fs::write(&file, archive).unwrap();
        let listed = std::process::Command::new("tar")
            .args(["-tvf", file.to_str().unwrap()])
            .output()
            .unwrap();
        let listed = String::from_utf8(listed.stdout).unwrap();
        assert!(
            listed.contains("drwxr-xr-x")
                && listed.contains("-rw-r--r--")
                && listed.contains("700"),
            "{listed}"
        );
    }
}
