//! A real S3 server with versions and Object Lock, and the scripts' view of it.

use std::fs;
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;
use test_support::{program, repository};

pub(super) const NAME: &str = "nyc1-20270101-000000";

/// `fdbrestore` and `fdbbackup` accept everything, unless `$dry_run` or `$describe` is another exit
/// code. `$later` advances Perl's clock, but not that of the signatures.
const SET_UP: &str = r#"
echo '{"accounts": {"@127.0.0.1": {"api_key": "key", "secret": "secret"}}}' >credentials
printf %064d 1 >fingerprint
printf '#!/bin/sh\nexit "${dry_run:-0}"' >fdbrestore && chmod +x fdbrestore
cat >fdbbackup <<'END' && chmod +x fdbbackup
#!/bin/sh
echo "{\"FileLevelEncryption\":${encrypted:-false}}"
exit "${describe:-0}"
END
echo '*CORE::GLOBAL::time = sub () { CORE::time + ($ENV{later} // 0) };' >Clock.pm
curl --silent --retry 10 --retry-connrefused "http://$host" >/dev/null
for name in main main-replica; do s3 PUT $name --header x-amz-bucket-object-lock-enabled:true; done
"#;

/// `$bucket` selects the bucket, and `$backup` the backup in it.
const FUNCTIONS: &str = r#"
set -euo pipefail
url() { echo "blobstore://@$host/$1?bucket=$bucket&region=us-east-1&secure_connection=0"; }
export FDB_BACKUP_URL=$(url nyc1) PATH=$PWD:$PATH PERL5LIB=$scripts:. no_proxy='*'
export FDB_BLOB_CREDENTIALS=credentials MASTER_KEY_FINGERPRINT_FILE=fingerprint NEEDS_MASTER_KEY=true
s3() {
  curl --silent --show-error --fail --aws-sigv4 aws:amz:us-east-1:s3 --user key:secret \
    --header x-amz-content-sha256:UNSIGNED-PAYLOAD --request "$1" "http://$host/${2//,/%2C}" "${@:3}"
}
upload() { perl -MBucket -e '(Bucket->from_url(shift))[0]->upload(@ARGV)' "$(url '')" "$@"; }
overwrite() { upload "data/$backup/$1" credentials; }
hide() { s3 DELETE "$bucket/data/$backup/$1"; }
files() { perl "$scripts/backup-files.pl" "$1" "$(url "$backup")" "${@:2}"; }
check() { perl -MClock "$scripts/backup-check.pl" --days=30 --replica="${1-main-replica}"; }
"#;

pub(super) struct Server {
    process: Child,
    host: String,
    folder: TempDir,
}

impl Server {
    /// Starts with the empty buckets `main` and `main-replica`.
    pub(super) fn start() -> Self {
        let folder = TempDir::new().unwrap();
        let [objects, versions] = ["objects", "versions"].map(|name| folder.path().join(name));
        fs::create_dir(&objects).unwrap();
        fs::create_dir(&versions).unwrap();
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr();
        let host = address.unwrap().to_string();
        let process = Command::new(program("versitygw"))
            .args(["--access", "key", "--secret", "secret", "--port", &host])
            .args(["posix", "--versioning-dir"])
            .args([versions, objects])
            .stdout(Stdio::null())
            .spawn()
            .unwrap();
        let server = Self {
            process,
            host,
            folder,
        };
        server.run(SET_UP).unwrap();
        server
    }

    /// Returns the output of shell code, as an error if it fails.
    pub(super) fn run(&self, code: &str) -> Result<String, String> {
        let output = Command::new("bash")
            .args(["-c", &[FUNCTIONS, code].concat()])
            .current_dir(&self.folder)
            .envs([
                ("host", self.host.as_str()),
                ("bucket", "main"),
                ("backup", NAME),
            ])
            .env("scripts", repository().join("flux/database/scripts"))
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() {
            Ok(text)
        } else {
            Err(text)
        }
    }

    #[track_caller]
    pub(super) fn json(&self, code: &str) -> serde_json::Value {
        let text = self.run(code).unwrap();
        serde_json::from_str(&text).expect(&text)
    }

    #[track_caller]
    pub(super) fn fails(&self, code: &str, message: &str) {
        let text = self.run(code).expect_err(code);
        assert!(text.contains(message), "{code}: {text}");
    }

    /// Writes a backup, with the fingerprint of the master key.
    pub(super) fn store(&self, bucket: &str, backup: &str, files: &[(String, Vec<u8>)]) {
        let mut words = vec![format!("bucket={bucket} backup={backup}; files note-key")];
        words.push(format!("; : >empty; upload backups/{backup} empty"));
        for (number, (path, content)) in files.iter().enumerate() {
            fs::write(self.folder.path().join(number.to_string()), content).unwrap();
            words.push(format!("data/$backup/{path} {number}"));
        }
        self.run(&words.join(" ")).unwrap();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
