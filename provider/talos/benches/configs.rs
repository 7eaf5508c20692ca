//! Compares how long it takes to generate 100 control-plane configs with Talos' own library. Fails
//! if the provider is not much faster.
//!
//! Run it with `make bench`, which builds programs with the library.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::print_stdout,
    reason = "benchmarks panic and print"
)]

use std::hint::black_box;
use std::process::ExitCode;
use std::time::Instant;

use serde_json::{Value, json};
use talos::config::{ClusterInput, NodeInput, Role, generate};
use talos::patch::Patch;
use talos::secrets::SecretsBundle;
use talos::version::{KubernetesVersion, TalosVersion};
use test_support::machinery::Machinery;

const CONFIGS: u32 = 100;
const ROUNDS: usize = 5;
/// Talos' library must take at least this many times as long.
const MIN_RATIO: f64 = 20.0;

fn main() -> ExitCode {
    let version = TalosVersion::parse("v1.13.9").unwrap();
    let bundle = SecretsBundle::generate().unwrap();
    let cluster = ClusterInput {
        cluster_name: "prod".to_owned(),
        endpoint: "https://api.example.com:6443".to_owned(),
        talos_version: version.clone(),
        contract: version.clone(),
        kubernetes_version: KubernetesVersion::parse("1.35.4").unwrap(),
        pod_cidrs: vec!["10.244.0.0/16".parse().unwrap()],
        service_cidrs: vec!["10.96.0.0/12".parse().unwrap()],
        cert_sans: vec!["lb.example.com".to_owned()],
        schedule_on_control_planes: false,
        service_account_issuer: None,
        previous_service_account_issuer: None,
        original_endpoint: None,
        external_cloud_provider: false,
    };
    let patches = [Patch::parse(
        "machine: {sysctls: {net.core.somaxconn: '65535'}}\n",
        &version,
    )
    .unwrap()];
    let node = NodeInput {
        patches: &patches,
        ..NodeInput::new(Role::ControlPlane)
    };
    // The first call loads the schema.
    black_box(generate(&bundle, &cluster, &node).unwrap());
    let mut libraries = Machinery::all();
    let secrets: Vec<Value> = libraries.iter_mut().map(secrets).collect();
    let mut ours = Vec::new();
    let mut theirs = vec![(Vec::new(), Vec::new()); libraries.len()];
    // Each round measures all programs, so that the load of the machine affects them equally.
    for _ in 0..ROUNDS {
        let start = Instant::now();
        for _ in 0..CONFIGS {
            black_box(generate(&bundle, &cluster, &node).unwrap());
        }
        ours.push(start.elapsed().as_secs_f64());
        for ((library, secrets), (default, without_comments)) in
            libraries.iter_mut().zip(&secrets).zip(&mut theirs)
        {
            let seconds = generate_with_talos(library, secrets);
            default.push(seconds[0]);
            without_comments.push(seconds[1]);
        }
    }
    let ours = median(&mut ours);
    println!("\nGenerate {CONFIGS} control-plane configs");
    print("provider", ours);
    let mut is_met = true;
    for (library, (default, without_comments)) in libraries.iter().zip(&mut theirs) {
        print(
            &format!("Talos {}, without comments", library.version),
            median(without_comments),
        );
        let default = median(default);
        print(
            &format!("Talos {}, as talosctl writes them", library.version),
            default,
        );
        let ratio = default / ours;
        is_met &= ratio >= MIN_RATIO;
        println!(
            "    {ratio:.0} × as fast (limit: {MIN_RATIO}): {}",
            if ratio >= MIN_RATIO { "ok" } else { "FAILED" }
        );
    }
    ExitCode::from(u8::from(!is_met))
}

fn secrets(library: &mut Machinery) -> Value {
    library
        .request(&json!({"op": "secrets", "contract": "v1.13"}))
        .unwrap()["secrets"]
        .take()
}

/// Returns the seconds for all configs with and without comments.
fn generate_with_talos(library: &mut Machinery, secrets: &Value) -> [f64; 2] {
    let request = json!({
        "op": "generate", "contract": "v1.13", "secrets": secrets, "cluster": "prod", "kubernetes": "1.35.4",
        "endpoint": "https://api.example.com:6443", "role": "controlplane", "count": CONFIGS,
    });
    let response = library.request(&request).unwrap();
    [0, 1].map(|index| response["seconds"][index].as_f64().unwrap())
}

fn median(seconds: &mut [f64]) -> f64 {
    seconds.sort_by(f64::total_cmp);
    seconds[seconds.len() / 2]
}

fn print(what: &str, seconds: f64) {
    println!("  {what:<46} {:>8.1} ms", seconds * 1e3);
}
