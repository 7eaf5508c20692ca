//! Packages each chart from the best source on this machine: an earlier download, a Go module, or
//! a stand-in with only the chart's default values and definitions.

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::schemas::{definitions_in, downloaded_chart};

type Archive = tar::Builder<GzEncoder<Vec<u8>>>;

pub(crate) fn archive(name: &str, version: &str) -> Vec<u8> {
    if let Some(archive) = downloaded_chart(name, version) {
        return archive;
    }
    let mut archive = Archive::new(GzEncoder::new(Vec::new(), Compression::fast()));
    let complete = test_support::charts().join(format!("{name}-{version}"));
    if complete.is_dir() {
        archive.append_dir_all(name, complete).unwrap();
    } else {
        append_stand_in(&mut archive, name, version);
    }
    archive.into_inner().unwrap().finish().unwrap()
}

fn append_stand_in(archive: &mut Archive, name: &str, version: &str) {
    // Without values, `validate` says that it has not compared the release with its chart.
    let values = test_support::schemas().join(format!("charts/{name}-{version}"));
    if values.is_dir() {
        archive.append_dir_all(name, &values).unwrap();
    }
    let mut append = |path: &str, content: &str| {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        let path = format!("{name}/{path}");
        archive
            .append_data(&mut header, path, content.as_bytes())
            .unwrap();
    };
    // Definitions are templates where those of the real chart are.
    let mut is_templated = false;
    let mut template = |group| {
        is_templated = true;
        let escaped = definitions_in(group).replace("{{", r#"{{ "{{" }}"#);
        append("templates/crds.yaml", &escaped);
    };
    match name {
        "external-secrets" => template("external-secrets.io"),
        "flux-operator" => template("fluxcd.controlplane.io"),
        "kube-prometheus-stack" => {
            append("crds/all.yaml", &definitions_in("monitoring.coreos.com"));
        }
        _ => {}
    }
    // Helm renders no chart whose dependencies are missing, so this replaces the real file.
    if is_templated || !values.is_dir() {
        let manifest = format!("apiVersion: v2\nname: {name}\nversion: {version}\n");
        append("Chart.yaml", &manifest);
    }
}
