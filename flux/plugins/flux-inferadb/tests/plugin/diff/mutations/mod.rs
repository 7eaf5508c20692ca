//! The rule of `diff`: if one file of a fleet changes, and with it an input or the result of Flux,
//! the report is not silent. Set `SEED` to generate other fleets.

mod generate;

use serde_json::{Value, json};
use test_support::oracle::ask;
use test_support::random::{Random, seed};

use crate::equality::generated;
use crate::repo::Repo;
use generate::{Effect, VALUE};

#[test]
#[ignore = "exhaustive, needs kustomize"]
fn accounts_for_each_file_of_a_fleet() {
    let seed = seed(1);
    let mut random = Random::new(seed);
    let repo = Repo::new(&[]);
    let files = generate::fleet(&mut random, &repo);
    let diff = || repo.run(&["diff", "HEAD", "--exit-code", "--output", "markdown"]);
    let unchanged = diff();
    assert!(
        unchanged.code == 0 && unchanged.out.contains("No changes"),
        "{}{}",
        unchanged.out,
        unchanged.err
    );
    for (path, effect) in files {
        let text = std::fs::read_to_string(repo.path().join(&path)).unwrap();
        repo.write(&path, &text.replace(VALUE, "after"));
        let ran = diff();
        let is_named = ran.out.contains(&format!("`{path}`"));
        let is_right = match effect {
            Effect::Known => ran.code == 1,
            Effect::Unknown => ran.code == 2 && is_named,
            Effect::Nothing => ran.code == 0 && is_named,
            Effect::Unrelated => ran.code == 0,
        };
        let is_silent = ran.out.contains("No changes");
        assert!(
            is_right && is_silent == (effect == Effect::Unrelated),
            "{path}, {effect:?}, seed {seed}:\n{}{}",
            ran.out,
            ran.err
        );
        let mutation = random.choose(&["comment", "invalid", "delete", "none", "none"]);
        match mutation {
            "comment" => repo.write(&path, &format!("{text}\n# comment\n")),
            "invalid" => repo.write(&path, &format!("{text}\n: [\n")),
            "delete" => repo.remove(&path),
            _ => {}
        }
        if mutation != "none" {
            assert_eq!(
                diff().out.contains("No changes"),
                effect == Effect::Unrelated,
                "{path}, {mutation}, seed {seed}"
            );
        }
        repo.write(&path, &text);
    }
}

/// Changes one file of each of many Kustomizations, which share none.
#[test]
#[ignore = "needs kustomize, flux-oracle"]
fn reports_whatever_changes_the_result_of_flux() {
    let seed = seed(1);
    let mut random = Random::new(seed);
    let repo = Repo::new(&[]);
    let cases = generated::cases(seed, 30, &repo);
    repo.commit();
    let flux = || {
        let job = |case: &generated::Case| json!({"source": repo.path(), "ignore": generated::IGNORE, "kustomization": case.kustomization, "objects": generated::VARIABLES});
        ask("flux-oracle", &cases.iter().map(job).collect::<Vec<_>>())
    };
    let before = flux();
    let listed = std::process::Command::new("git")
        .arg("ls-files")
        .current_dir(repo.path())
        .output()
        .unwrap()
        .stdout;
    let listed = String::from_utf8(listed).unwrap();
    for case in &cases {
        let files: Vec<&str> = listed
            .lines()
            .filter(|file| file.starts_with(&format!("{}/", case.name)))
            .collect();
        let file = random.choose(&files);
        let text = std::fs::read_to_string(repo.path().join(file)).unwrap();
        let mut lines: Vec<String> = text.lines().map(|line| format!("{line}\n")).collect();
        let line = random.below(lines.len());
        match random.below(4) {
            0 => lines.clear(),
            1 => lines[line].clear(),
            _ => lines[line] = lines[line].replace('\n', "x\n"),
        }
        repo.write(file, &lines.concat());
    }
    let report: Value =
        serde_json::from_str(&repo.run(&["diff", "HEAD", "--output", "json"]).out).unwrap();
    let list = |name: &str| report["clusters"][0][name].as_array().unwrap().iter();
    let appliers = list("objects")
        .map(|one| &one["details"])
        .chain(list("notCompared").map(|one| &one["subject"]));
    // Cases can contain the same objects, which notes are about.
    let words: Vec<&str> = appliers
        .chain(list("notes"))
        .flat_map(|text| text.as_str().unwrap().split([' ', ',', ';']))
        .collect();
    let mut different = 0;
    for ((case, old), new) in cases
        .iter()
        .zip(before)
        .zip(flux())
        .filter(|((_, old), new)| old["objects"] != new["objects"])
    {
        let id = format!("flux-system/{}", case.name);
        assert!(
            words.contains(&id.as_str()),
            "{id}, seed {seed}:\n{old}\n{new}"
        );
        different += 1;
    }
    assert!(different >= 5, "only {different} results differ");
}
