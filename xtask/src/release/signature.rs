//! Signs the provider's checksums with GnuPG.

use anyhow::{Context as _, Result, ensure};
use xshell::{Shell, cmd};

/// Checks that gpg has the secret key, and that the Terraform Registry accepts its algorithm.
pub(super) fn check_key(shell: &Shell, key: &str) -> Result<()> {
    let listed = cmd!(shell, "gpg --batch --with-colons --list-secret-keys {key}")
        .ignore_stderr()
        .read()
        .with_context(|| {
            format!("gpg has no secret key `{key}`. Import it, or correct `--key`.")
        })?;
    let algorithms: Vec<&str> = listed
        .lines()
        .filter_map(|line| line.strip_prefix("sec:")?.split(':').nth(2))
        .collect();
    ensure!(
        algorithms.len() == 1,
        "`{key}` matches {} secret keys. Use the fingerprint of one.",
        algorithms.len()
    );
    // 1 is RSA and 17 is DSA (RFC 9580, section 9.1).
    ensure!(
        matches!(algorithms[..], ["1" | "17"]),
        "The Terraform Registry refuses the algorithm of the key `{key}`. Use an RSA key."
    );
    Ok(())
}

/// Returns a detached signature. The registries need it in binary form.
pub(super) fn sign(shell: &Shell, key: &str, content: &[u8]) -> Result<Vec<u8>> {
    let signed = cmd!(
        shell,
        "gpg --batch --no-armor --local-user {key} --output - --detach-sign"
    )
    .stdin(content)
    .ignore_status()
    .output()?;
    ensure!(
        signed.status.success(),
        "gpg cannot sign with the key `{key}`. Use a valid key without a passphrase.\n{}",
        String::from_utf8_lossy(&signed.stderr)
    );
    Ok(signed.stdout)
}
