//! Links the provider on Linux so that it starts quickly, and in little memory.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let target = |name: &str| std::env::var(format!("CARGO_CFG_TARGET_{name}")).unwrap_or_default();
    if target("OS") != "linux" {
        return;
    }
    // For each page that a program reads, Linux maps the 64 KiB around it, and whole blocks of the
    // page cache. Unless addresses and file offsets have the same alignment, that is two blocks.
    println!("cargo:rustc-link-arg-bins=-Wl,-z,max-page-size=65536");
    if target("ENV") == "gnu" {
        // A fixed address, as all providers in Go have by default. Otherwise, each start first
        // adjusts 100,000 pointers, which takes a tenth of the time until Terraform gets an answer,
        // and 3 MB of memory.
        println!("cargo:rustc-link-arg-bins=-no-pie");
    }
}
