//! Links the provider at a fixed address on Linux, as Go does with all providers by default.
//! Otherwise, each start first adjusts 100,000 pointers, which takes a tenth of the time until
//! Terraform gets an answer, and 3 MB of memory.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let target = |name: &str| std::env::var(format!("CARGO_CFG_TARGET_{name}")).unwrap_or_default();
    if target("OS") == "linux" && target("ENV") == "gnu" {
        println!("cargo:rustc-link-arg-bins=-no-pie");
    }
}
