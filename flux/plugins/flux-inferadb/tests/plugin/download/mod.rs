//! `--download`, with servers on loopback. Each test starts with a message that advises it.

mod absent;
mod charts;
mod helm_controller;
mod hostile;
mod releases;
mod remote_bases;
mod sources;

use std::process::Command;

use crate::repo::{Ran, Repo, helm};
use crate::schemas::fixture::Fleet;

const LOST: &str = "DELETED WITH ITS DATA: PersistentVolumeClaim default/old";
const TEAM: &str = "git.example.com/team/apps";

fn claim(name: &str) -> String {
    format!(
        "apiVersion: v1\nkind: PersistentVolumeClaim\n\
         metadata: {{name: {name}, namespace: default}}\n\
         spec: {{accessModes: [ReadWriteOnce], resources: {{requests: {{storage: 1Gi}}}}}}\n"
    )
}

/// Returns a source of this kind, and a Kustomization for its folder `deploy`.
fn source(kind: &str, spec: &str) -> String {
    format!(
        "apiVersion: source.toolkit.fluxcd.io/v1
kind: {kind}
metadata: {{name: team, namespace: default}}
spec: {{interval: 1h, {spec}}}
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {{name: team, namespace: default}}
spec: {{interval: 1h, path: ./deploy, prune: true, sourceRef: {{kind: {kind}, name: team}}}}
"
    )
}

/// Returns a fleet without strict rules, in the repository `https://git.example.com/fleet`.
fn fleet() -> Fleet {
    let fleet = Fleet::new();
    fleet.repo.remove(".flux-inferadb.yaml");
    let url = "sync: {url: 'https://git.example.com/fleet', ref: refs/heads/main, ";
    fleet.edit("clusters/one/flux.yaml", "sync: {", url);
    fleet
}

impl Fleet {
    /// Publishes a repository whose folder `deploy` has the claim `old` in the tag `v1.0.0`, and the
    /// claim `new` in the annotated tag `v1.1.0` and in `main`.
    fn publish_team(&self) -> Repo {
        let team = Repo::new(&[
            (".gitattributes", "* export-ignore\n"),
            ("deploy/kustomization.yaml", "resources: [../claim.yaml]\n"),
            ("claim.yaml", &claim("old")),
        ]);
        team.commit();
        team.git(&["tag", "v1.0.0"]);
        team.write("claim.yaml", &claim("new"));
        team.commit();
        team.git(&["tag", "-am", "t", "v1.1.0"]);
        self.registry.put_repository(TEAM, team.path());
        team
    }

    fn edit(&self, path: &str, from: &str, to: &str) {
        let text = std::fs::read_to_string(self.repo.path().join(path)).unwrap();
        assert!(text.contains(from), "no `{from}` in {path}");
        self.repo.write(path, &text.replace(from, to));
    }

    /// Returns a command with the registry as the mirror of all hosts.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = self.repo.command(arguments);
        self.registry.mirror_all_hosts(&mut command);
        if !arguments.contains(&"never") {
            command.env("HELM", helm());
        }
        command
    }

    #[track_caller]
    fn expect(&self, arguments: &[&str], code: i32, text: &str) -> Ran {
        expect(&mut self.command(arguments), code, text)
    }

    /// Expects that the command advises `--download` and sends no request. Then follows the advice.
    #[track_caller]
    fn follow_advice(&self, arguments: &[&str], text: &str) -> Ran {
        self.registry.take_requests();
        let ran = Ran::new(&self.command(arguments).output().unwrap());
        let all = format!("{}{}", ran.out, ran.err);
        assert!(
            all.contains("`--download`") && !all.contains(text),
            "{ran:?}"
        );
        assert_eq!(self.registry.take_requests(), Vec::<String>::new());
        let ran = self.expect(&[arguments, &["--download"]].concat(), 0, text);
        assert!(!ran.err.contains("`--download`"), "{ran:?}");
        ran
    }
}

/// Expects an exit code, and a text in the output or the messages.
#[track_caller]
fn expect(command: &mut Command, code: i32, text: &str) -> Ran {
    let ran = Ran::new(&command.output().unwrap());
    assert!(
        ran.code == code && format!("{}{}", ran.out, ran.err).contains(text),
        "expected {code} and `{text}`: {ran:?}"
    );
    ran
}
