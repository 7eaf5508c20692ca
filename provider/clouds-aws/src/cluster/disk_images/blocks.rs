//! Splits a compressed disk image into blocks, without keeping more than a few of them in memory.

use std::io::{self, Read};
use std::sync::Arc;

use bytes::{Buf, Bytes};
use clouds::DiskImage;
use futures_util::StreamExt;
use lzma_rust2::XzReader;
use tokio::runtime::Handle;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::task::JoinHandle;

use super::partitions::{BLOCK_SIZE, blocks_by_partition};

/// Maximum number of blocks in memory, except for empty ones.
const MAX_BLOCKS: usize = 32;
/// All empty blocks share this one.
static EMPTY: [u8; BLOCK_SIZE] = [0; BLOCK_SIZE];

/// A block of the disk. Drop it once it is written, to free its share of the memory.
#[derive(Debug)]
pub(super) struct Block {
    pub(super) index: i32,
    pub(super) data: Bytes,
    /// `None` for empty blocks.
    _memory: Option<OwnedSemaphorePermit>,
}

/// Decompresses an image in another thread, which ends when the receiver is dropped. All blocks are
/// valid only if the task succeeds.
///
/// Skips only empty blocks outside partitions: Talos wipes the partitions that it creates there.
/// The disks of nodes are encrypted, so a block that is not in the snapshot reads as random data,
/// which would damage the file system for booting.
///
/// Does not wait until empty blocks are written. That can take minutes, in which the server would
/// close the connection.
pub(super) fn read(
    image: DiskImage,
) -> (
    mpsc::UnboundedReceiver<Block>,
    JoinHandle<Result<(), String>>,
) {
    let (sender, receiver) = mpsc::unbounded_channel();
    let runtime = Handle::current();
    let task = tokio::task::spawn_blocking(move || {
        let compressed = Compressed {
            image,
            part: Bytes::new(),
            sender: sender.clone(),
            runtime: runtime.clone(),
        };
        decompress(compressed, &sender, &runtime)
            .map_err(|error| format!("the disk image cannot be read: {error}"))
    });
    (receiver, task)
}

fn decompress(
    compressed: impl Read,
    sender: &mpsc::UnboundedSender<Block>,
    runtime: &Handle,
) -> io::Result<()> {
    let mut disk = XzReader::new(compressed, true);
    let memory = Arc::new(Semaphore::new(MAX_BLOCKS));
    let mut partitions = None;
    let mut buffer = vec![0; BLOCK_SIZE];
    for index in 0_i32.. {
        let length = fill(&mut disk, &mut buffer)?;
        let data = &buffer[..length];
        let is_last = data.len() < BLOCK_SIZE;
        if index == 0 {
            partitions = blocks_by_partition(data);
        }
        let is_in_partition = partitions
            .as_ref()
            .is_none_or(|all| all.iter().any(|blocks| blocks.contains(&index)));
        let block = if data != &EMPTY[..length] {
            let permit = runtime.block_on(async {
                tokio::select! {
                    () = sender.closed() => None,
                    permit = Arc::clone(&memory).acquire_owned() => permit.ok(),
                }
            });
            let mut data = data.to_vec();
            data.resize(BLOCK_SIZE, 0);
            Some(Block {
                index,
                data: data.into(),
                _memory: permit,
            })
        } else if is_in_partition && !data.is_empty() {
            Some(Block {
                index,
                data: Bytes::from_static(&EMPTY),
                _memory: None,
            })
        } else {
            None
        };
        if block.is_some_and(|block| sender.send(block).is_err()) {
            return Ok(());
        }
        if is_last {
            break;
        }
    }
    Ok(())
}

/// Reads until the buffer is full or the disk ends. Returns the number of bytes.
fn fill(disk: &mut impl Read, buffer: &mut [u8]) -> io::Result<usize> {
    let mut length = 0;
    while length < buffer.len() {
        match disk.read(&mut buffer[length..])? {
            0 => break,
            count => length += count,
        }
    }
    Ok(length)
}

/// Reads the parts of the image as they arrive.
struct Compressed {
    image: DiskImage,
    part: Bytes,
    /// Closed when nobody needs the blocks anymore.
    sender: mpsc::UnboundedSender<Block>,
    runtime: Handle,
}

impl Read for Compressed {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.part.is_empty() {
            let image = &mut self.image;
            let sender = &self.sender;
            let next = self.runtime.block_on(async {
                tokio::select! {
                    () = sender.closed() => Some(Err("the upload has ended".to_owned())),
                    part = image.next() => part,
                }
            });
            match next {
                None => return Ok(0),
                Some(part) => self.part = part.map_err(io::Error::other)?,
            }
        }
        let count = self.part.len().min(buffer.len());
        self.part.copy_to_slice(&mut buffer[..count]);
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use futures_util::stream;
    use lzma_rust2::{XzOptions, XzWriter};

    use super::*;

    /// Five blocks, of which the last one is incomplete. Blocks 1 to 3 are empty.
    fn disk() -> Vec<u8> {
        let mut disk = vec![0; 4 * BLOCK_SIZE + 5];
        disk[0] = 1;
        disk[4 * BLOCK_SIZE + 4] = 2;
        disk
    }

    /// The same disk with a partition in the blocks 1 and 2.
    fn partitioned_disk() -> Vec<u8> {
        let mut disk = disk();
        let fields: [(usize, &[u8]); 7] = [
            (512, b"EFI PART"),
            (512 + 72, &[2]),
            (512 + 80, &[4]),
            (512 + 84, &[128]),
            (1024 + 128, &[1]),
            (1024 + 128 + 32, &1024_u64.to_le_bytes()),
            (1024 + 128 + 40, &3071_u64.to_le_bytes()),
        ];
        for (start, field) in fields {
            disk[start..start + field.len()].copy_from_slice(field);
        }
        disk
    }

    fn compressed(disk: &[u8]) -> Vec<u8> {
        let mut writer = XzWriter::new(Vec::new(), XzOptions::with_preset(0)).unwrap();
        writer.write_all(disk).unwrap();
        writer.finish().unwrap()
    }

    async fn indexes(compressed: &[u8]) -> (Vec<i32>, Result<(), String>) {
        let parts: Vec<Result<Bytes, String>> = compressed
            .chunks(100)
            .map(|part| Ok(Bytes::copy_from_slice(part)))
            .collect();
        let (mut blocks, task) = read(stream::iter(parts).boxed());
        let mut indexes = Vec::new();
        while let Some(block) = blocks.recv().await {
            assert_eq!(block.data.len(), BLOCK_SIZE);
            assert_eq!(
                block.data.iter().any(|byte| *byte != 0),
                [0, 4].contains(&block.index)
            );
            indexes.push(block.index);
        }
        (indexes, task.await.unwrap())
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn skips_empty_blocks_between_partitions_only() {
        assert_eq!(
            indexes(&compressed(&partitioned_disk())).await,
            (vec![0, 1, 2, 4], Ok(()))
        );
        assert_eq!(
            indexes(&compressed(&disk())).await,
            (vec![0, 1, 2, 3, 4], Ok(()))
        );
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn finishes_before_empty_blocks_are_written() {
        let compressed = compressed(&vec![0; (MAX_BLOCKS + 1) * BLOCK_SIZE]);
        let (blocks, task) = read(stream::iter([Ok::<_, String>(Bytes::from(compressed))]).boxed());
        assert_eq!(task.await.unwrap(), Ok(()));
        assert_eq!(blocks.len(), MAX_BLOCKS + 1);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn reports_an_incomplete_image() {
        let compressed = compressed(&disk());
        for image in [&compressed[..compressed.len() / 2], b"not an image", b""] {
            assert!(indexes(image).await.1.is_err(), "{} bytes", image.len());
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn ends_if_nobody_needs_the_blocks() {
        let (blocks, task) = read(stream::pending().boxed());
        drop(blocks);
        assert!(task.await.unwrap().is_err());
    }
}
