//! Generates a fleet that has each way in which Flux reads a file, each in a random place.

use test_support::random::Random;

use crate::diff::{SYNC, kustomization};
use crate::repo::Repo;

/// Each generated file contains this where it matters.
pub(super) const VALUE: &str = "before";

/// What another value in a file means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// A cluster changes, in a way that is known offline.
    Known,
    /// A cluster may change.
    Unknown,
    /// Flux reads the file or could be meant to, but no object changes.
    Nothing,
    /// The file has nothing to do with Flux.
    Unrelated,
}
use Effect::{Known, Nothing, Unknown, Unrelated};

/// What a cluster includes, and the files of that. `NAME` stands for a folder and a name of its
/// own.
struct Part {
    objects: String,
    files: Vec<(&'static str, String, Option<Effect>)>,
}

fn manifest(name: &str) -> String {
    format!(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, namespace: NAME}}\n\
         data: {{value: {VALUE}}}\n"
    )
}

fn source(kind: &str, spec: &str) -> String {
    format!(
        "---\napiVersion: source.toolkit.fluxcd.io/v1\nkind: {kind}\n\
         metadata: {{name: NAME, namespace: flux-system}}\nspec: {spec}\n"
    )
}

fn release(chart: &str) -> String {
    format!(
        "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
         metadata: {{name: NAME, namespace: flux-system}}\n\
         spec: {{chart: {{spec: {{{chart}, sourceRef: {{kind: GitRepository, name: flux-system}}}}}}}}\n"
    )
}

/// A folder that reads files in all the ways of kustomize, some of them outside of the folder.
fn overlay(
    more_resources: &str,
    resource: Effect,
    instruction: Effect,
) -> Vec<(&'static str, String, Option<Effect>)> {
    let file = format!(
        "namespace: NAME\nresources: [../base{more_resources}]\n\
         commonAnnotations: {{a: {VALUE}}}\ncomponents: [../component]\n\
         patches: [{{path: ../patch.yaml, target: {{name: a}}}}]\n\
         configMapGenerator: [{{name: g, files: [k=../notes.txt]}}]\n"
    );
    let component = format!(
        "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\n\
         commonAnnotations: {{b: {VALUE}}}\n"
    );
    vec![
        ("NAME/app/kustomization.yaml", file, Some(instruction)),
        (
            "NAME/base/kustomization.yaml",
            "resources: [a.yaml]\n".to_owned(),
            None,
        ),
        ("NAME/base/a.yaml", manifest("a"), Some(resource)),
        (
            "NAME/component/kustomization.yaml",
            component,
            Some(instruction),
        ),
        (
            "NAME/patch.yaml",
            format!("- {{op: add, path: /data/patched, value: {VALUE}}}\n"),
            Some(instruction),
        ),
        ("NAME/notes.txt", format!("{VALUE}\n"), Some(instruction)),
    ]
}

fn parts() -> Vec<Part> {
    let own = |more: &str| kustomization("NAME", "./NAME/app", more);
    let from = |kind: &str, spec: &str| {
        own("").replace(
            "GitRepository, name: flux-system",
            &format!("{kind}, name: NAME"),
        ) + &source(kind, spec)
    };
    let plain = |effect: Effect| vec![("NAME/app/a.yaml", manifest("a"), Some(effect))];
    let one = |text: String, effect: Effect| vec![("NAME/app/a.yaml", text, Some(effect))];
    let child = |effect: Effect| {
        vec![
            (
                "NAME/app/child.yaml",
                kustomization("NAME-child", "./NAME/child", ""),
                None,
            ),
            ("NAME/child/a.yaml", manifest("a"), Some(effect)),
        ]
    };
    let encrypted = format!(
        "apiVersion: v1\nkind: Secret\nmetadata: {{name: a, namespace: NAME}}\nstringData:\n  a: ENC[AES256_GCM,data:{VALUE},type:str]\nsops:\n  mac: ENC[AES256_GCM,data:a,type:str]\n"
    );
    let chart = |name: &str, more: &str| {
        format!("apiVersion: v2\nname: {name}\nversion: 1.0.0\nappVersion: {VALUE}\n{more}")
    };
    let generator = "---\napiVersion: source.extensions.fluxcd.io/v1beta1\nkind: ArtifactGenerator\nmetadata: {name: NAME, namespace: flux-system}\nspec:\n  sources: [{alias: repo, kind: GitRepository, name: flux-system}]\n  artifacts: [{name: NAME, copy: [{from: '@repo/NAME/app/**', to: '@artifact/'}]}]\n";
    let set = "apiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSetInputProvider\nmetadata: {name: NAME, namespace: flux-system}\nspec: {type: GitHubPullRequest, url: 'https://git.example.com/a'}\n---\napiVersion: fluxcd.controlplane.io/v1\nkind: ResourceSet\nmetadata: {name: NAME, namespace: flux-system}\nspec:\n  inputsFrom: [{name: NAME}]\n  resourcesTemplate: |\n    kind: Kustomization\n    spec:\n      path: ./NAME/<< inputs.id >>\n";
    let from_artifact = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\n\
                         metadata: {name: NAME, namespace: flux-system}\n\
                         spec: {chartRef: {kind: ExternalArtifact, name: NAME}}\n";
    let tag = "{url: 'https://git.example.com/fleet', ref: {tag: v1}}";
    let part = |objects: String, files| Part { objects, files };
    vec![
        part(own(""), overlay("", Known, Known)),
        part(
            own(""),
            overlay(", https://example.com/a.yaml", Known, Unknown),
        ),
        part(
            own("  patches: [{patch: '{apiVersion: v1, kind: Pod, metadata: {name: remote}}'}]\n"),
            overlay(", https://example.com/a.yaml", Unknown, Unknown),
        ),
        part(from("GitRepository", tag), overlay("", Unknown, Unknown)),
        part(from("GitRepository", tag), child(Unknown)),
        part(
            from("OCIRepository", "{url: 'oci://example.com/built-by-ci'}"),
            plain(Unknown),
        ),
        part(
            own("").replace("./NAME/app", "./").replace(
                "GitRepository, name: flux-system",
                "ExternalArtifact, name: NAME",
            ) + generator,
            plain(Known),
        ),
        part(
            own("  decryption: {provider: sops}\n"),
            one(encrypted, Known),
        ),
        part(own("  suspend: true\n"), plain(Known)),
        part(
            own("  kubeConfig: {secretRef: {name: other}}\n"),
            child(Unknown),
        ),
        part(
            own("  postBuild: {substituteFrom: [{kind: Secret, name: absent}]}\n"),
            one(
                manifest("a").replace(VALUE, &format!("'${{{VALUE}}}'")),
                Unknown,
            ),
        ),
        part(
            own(""),
            one(
                manifest("a")
                    .replace("}\ndata: {value", ", labels: {helm.sh/chart")
                    .replace("}\n", "}}\n"),
                Known,
            ),
        ),
        part(
            own("  patches: [{target: {name: a}, patch: '- {op: remove, path: /data}'}]\n"),
            plain(Nothing),
        ),
        part(
            format!(
                "{}---\n{}",
                own(""),
                kustomization("NAME-twin", "./NAME/twin", "")
            ),
            vec![
                ("NAME/app/a.yaml", manifest("a"), Some(Known)),
                ("NAME/twin/a.yaml", manifest("a"), Some(Known)),
            ],
        ),
        part(set.to_owned(), plain(Unknown)),
        part(
            format!(
                "{from_artifact}{}",
                generator.replace(
                    "}]}]",
                    "}, {from: '@repo/NAME/more.yaml', to: '@artifact/values.yaml', strategy: \
                     Merge}]}]"
                )
            ),
            ["NAME/app/values.yaml", "NAME/more.yaml"]
                .map(|path| (path, format!("a: {VALUE}\n"), Some(Unknown)))
                .to_vec(),
        ),
        part(
            release("chart: ./NAME/chart, valuesFiles: [NAME/values.yaml]"),
            vec![
                (
                    "NAME/chart/Chart.yaml",
                    chart(
                        "a",
                        "dependencies: [{name: b, repository: 'file://../library'}]\n",
                    ),
                    Some(Unknown),
                ),
                (
                    "NAME/chart/templates/_helpers.tpl",
                    VALUE.to_owned(),
                    Some(Unknown),
                ),
                ("NAME/library/Chart.yaml", chart("b", ""), Some(Unknown)),
                ("NAME/values.yaml", format!("a: {VALUE}\n"), Some(Unknown)),
            ],
        ),
        part(
            String::new(),
            [
                vec![(
                    "NAME/sync.yaml",
                    own(&format!("  namePrefix: {VALUE}\n")),
                    Some(Unknown),
                )],
                overlay("", Unknown, Unknown),
            ]
            .concat(),
        ),
        part(
            String::new(),
            vec![
                ("NAME/a.yaml", manifest("a"), Some(Nothing)),
                ("NAME/README.md", VALUE.to_owned(), Some(Unrelated)),
            ],
        ),
    ]
}

/// Writes and commits a fleet. Returns the files that contain `VALUE`.
pub(super) fn fleet(random: &mut Random, repo: &Repo) -> Vec<(String, Effect)> {
    let mut parts = parts();
    random.shuffle(&mut parts);
    repo.write(SYNC.0, SYNC.1);
    repo.write(
        "clusters/two/flux-system/gotk-sync.yaml",
        &SYNC.1.replace("clusters/one", "clusters/two"),
    );
    let mut effects = Vec::new();
    for (number, Part { mut objects, files }) in parts.into_iter().enumerate() {
        let named = |text: &str| text.replace("NAME", &format!("part-{number}"));
        for (path, text, effect) in files {
            repo.write(&named(path), &named(&text));
            effects.extend(effect.map(|effect| (named(path), effect)));
        }
        if objects.is_empty() {
            continue;
        }
        if random.one_in(3) {
            repo.write(&named("NAME/parent/all.yaml"), &named(&objects));
            objects = kustomization("NAME-parent", "./NAME/parent", "");
        }
        for cluster in random.choose(&[&["one"][..], &["two"], &["one", "two"]]) {
            repo.write(
                &named(&format!("clusters/{cluster}/NAME.yaml")),
                &named(&objects),
            );
        }
    }
    repo.commit();
    effects
}
