//! The comment on a pull request, with the commands of the GitHub Action and of the GitLab job.

use std::process::Command;

use mirror::comments::{BOT, CommentServer, TOKEN};
use serde_json::Value;
use test_support::repository;

use super::{CLAIM, SYNC};
use crate::repo::{Ran, Repo};
use crate::schemas::fixture::Fleet;

const MARKER: &str = "<!-- flux inferadb: diff -->\n";
const STRANGER: u64 = 2;

struct Job {
    fleet: Fleet,
    server: CommentServer,
    is_github: bool,
}

impl Job {
    fn new(is_github: bool) -> Self {
        let repo = Repo::new(&[SYNC, ("clusters/one/claim.yaml", CLAIM)]);
        repo.commit();
        repo.git(&["tag", "base"]);
        let event = r#"{"pull_request": {"number": 7}}"#;
        std::fs::write(repo.cache().join("event.json"), event).unwrap();
        Job {
            fleet: Fleet {
                repo,
                ..Fleet::new()
            },
            server: CommentServer::start(is_github),
            is_github,
        }
    }

    fn script(&self) -> String {
        let read = |path: &str| std::fs::read_to_string(repository().join(path)).unwrap();
        let (text, pointer) = if self.is_github {
            (
                read(".github/actions/diff/action.yaml"),
                "/runs/steps/1/run",
            )
        } else {
            let page = read("docs/operate/pull-request-comments.md");
            let (_, section) = page.split_once("## GitLab").unwrap();
            let example = section.split("```").nth(1).unwrap();
            (example["yaml".len()..].to_owned(), "/flux-diff/script/0")
        };
        let file: Value = serde_saphyr::from_str(&text).unwrap();
        file.pointer(pointer).unwrap().as_str().unwrap().to_owned()
    }

    /// Commits, and runs the job with the variables of its platform.
    fn run(&self, overrides: &[(&str, &str)]) -> Ran {
        let Fleet { repo, registry } = &self.fleet;
        repo.commit();
        let plugin = repo.command(&[]);
        let folder = std::path::Path::new(plugin.get_program()).parent().unwrap();
        let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap());
        let mut job = Command::new("bash");
        job.args(["-eo", "pipefail", "-c", &self.script()]);
        job.current_dir(repo.path()).env_clear().env("PATH", path);
        job.envs(
            plugin
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        );
        registry.mirror_all_hosts(&mut job);
        if self.is_github {
            job.env("GITHUB_EVENT_PATH", repo.cache().join("event.json"));
            job.env("GITHUB_STEP_SUMMARY", repo.cache().join("summary.md"));
            job.envs([("BASE", "base"), ("FOLDER", "."), ("NAME", "diff")]);
            job.envs([("GITHUB_REPOSITORY", "team/fleet"), ("GITHUB_TOKEN", TOKEN)]);
            job.env("GITHUB_API_URL", &self.server.url);
        } else {
            job.envs([("GITLAB_CI", "true"), ("GITLAB_TOKEN", TOKEN)]);
            job.env("CI_MERGE_REQUEST_PROJECT_ID", "3");
            job.env("CI_MERGE_REQUEST_IID", "7");
            job.env("CI_MERGE_REQUEST_DIFF_BASE_SHA", "base");
            job.env("CI_API_V4_URL", &self.server.url);
        }
        Ran::new(&job.envs(overrides.iter().copied()).output().unwrap())
    }

    /// Expects that the job leaves one comment, with a text.
    #[track_caller]
    fn comments(&self, code: i32, text: &str) {
        let ran = self.run(&[]);
        let own = self.server.texts_of(BOT);
        assert!(
            ran.code == code && own.len() == 1 && own[0].contains(text),
            "{own:?} {ran:?}"
        );
    }
}

#[test]
#[ignore = "needs kustomize, helm"]
fn a_comment_says_what_its_job_lacks() {
    let job = Job::new(true);
    let push = job.fleet.repo.cache().join("push.json");
    std::fs::write(&push, "{}").unwrap();
    for (variable, advice) in [
        (("GITHUB_REPOSITORY", ""), "Run it for a pull request"),
        (
            ("GITHUB_EVENT_PATH", push.to_str().unwrap()),
            "Run the job on `pull_request`",
        ),
    ] {
        let ran = job.run(&[variable]);
        assert!(ran.code == 2 && ran.err.contains(advice), "{ran:?}");
    }
    job.fleet.repo.remove("clusters/one/claim.yaml");
    job.comments(0, "deleted with its data");
}

#[test]
#[ignore = "needs kustomize"]
fn keeps_one_comment_up_to_date() {
    for job in [true, false].map(Job::new) {
        let repo = &job.fleet.repo;
        let others = || (0..120).for_each(|_| job.server.add(STRANGER + 1, "Thanks"));
        job.server.add(STRANGER, MARKER);
        others();
        assert_eq!((job.run(&[]).code, job.server.texts_of(BOT).len()), (0, 0));
        repo.remove("clusters/one/claim.yaml");
        job.comments(0, "deleted with its data");
        job.server.add(BOT, &format!("{MARKER}of a concurrent job"));
        others();
        repo.write(".flux-inferadb.yaml", "unknown: 1");
        job.comments(2, "The last commit is not compared");
        repo.remove(".flux-inferadb.yaml");
        repo.write("clusters/one/claim.yaml", CLAIM);
        job.comments(0, "No changes in any cluster");
        assert_eq!(job.server.texts_of(STRANGER), [MARKER]);
    }
}

#[test]
#[ignore = "needs kustomize"]
fn writes_the_summary_whatever_the_token_can_do() {
    let job = Job::new(true);
    job.fleet.repo.remove("clusters/one/claim.yaml");
    for (variable, code, message) in [
        (("GITHUB_TOKEN", "read-only"), 2, "`pull-requests: write`"),
        // As for a fork.
        (("NAME", ""), 0, ""),
        (("NAME", "other"), 0, ""),
    ] {
        assert_eq!(job.server.texts_of(BOT), Vec::<String>::new());
        let summary = job.fleet.repo.cache().join("summary.md");
        std::fs::write(&summary, "").unwrap();
        let ran = job.run(&[variable]);
        assert!(ran.code == code && ran.err.contains(message), "{ran:?}");
        let report = std::fs::read_to_string(summary).unwrap();
        assert!(report.contains("deleted with its data"), "{report}");
        // In the log, a line of a manifest could be a workflow command.
        assert_eq!(ran.out, "");
    }
    assert_eq!((job.run(&[]).code, job.server.texts_of(BOT).len()), (0, 2));
    let ran = job.run(&[("GITHUB_TOKEN", "")]);
    assert!(
        ran.code == 2 && ran.err.contains("needs GITHUB_TOKEN"),
        "{ran:?}"
    );
}
