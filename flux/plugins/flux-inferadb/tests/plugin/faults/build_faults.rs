//! Faults that make a build fail, or keep a Kustomization from becoming ready.

use test_support::random::Random;

use super::tree::{Expected, Location, Tree, is_substituted};
use super::{Fault, Needs};

pub(crate) fn faults() -> Vec<Fault> {
    let fault = |name, inject| Fault {
        name,
        needs: Needs::Nothing,
        inject,
    };
    vec![
        fault("a missing path", path),
        fault("a missing resource", resource),
        fault("a missing patch", patch),
        fault("a tab as indentation", tab),
        fault("a mapping in a scalar", nested),
        fault("a duplicate key", twice),
        fault("an undefined variable", variable),
        fault("a shell variable in a script", script),
        fault("an object without a name", nameless),
        fault("an object without a kind", kindless),
        fault("a duplicate resource", same_resource),
        fault("a duplicate object", same_object),
        fault("a patch without a target", aimless),
        fault("variables from a missing ConfigMap", variables_from),
        fault("an encrypted Secret without decryption", encrypted),
        fault("a remote base", remote),
        fault("a file outside of the repository", machine_file),
        fault("a cluster that syncs another folder", other_folder),
        fault("a missing component", component),
        fault("a missing source", source),
        fault("a missing dependency", depends_on),
        fault("a dependency on itself", itself),
        fault("a dependency cycle", each_other),
        fault("an unknown field of kustomize", unknown_field),
        fault("an empty Kustomization", empty),
    ]
}

/// Returns lines of Flux Kustomizations.
fn in_kustomizations(tree: &Tree, is_match: impl Fn(&str) -> bool) -> Vec<Location> {
    tree.lines(|document, line| {
        document
            .api_version
            .starts_with("kustomize.toolkit.fluxcd.io/")
            && is_match(line)
    })
}

fn is_kustomization_file(path: &str) -> bool {
    path.ends_with("/kustomization.yaml")
}

fn path(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, |line| {
        line.starts_with("  path: ./flux/")
    }));
    let text = location.text.replacen("./flux/", "./fluxx/", 1);
    tree.set(&location, &text);
    location.expect_finding("build")
}

fn resource(tree: &mut Tree, random: &mut Random) -> Expected {
    let is_resource = |line: &str| line.starts_with("  - ") && !line.contains(':');
    let location = random.choose(&tree.lines_of_files(is_kustomization_file, is_resource));
    let text = location.text.replacen(".yaml", "", 1) + "-new.yaml";
    tree.set(&location, &text);
    location.expect_finding("build")
}

fn patch(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random
        .choose(&tree.lines_of_files(is_kustomization_file, |line| line.starts_with("  - path: ")));
    tree.misspell(&location);
    location.expect_finding("build")
}

/// Returns lines with a key and a plain value, in files without block scalars.
fn plain_lines(tree: &Tree) -> Vec<Location> {
    let documents = tree.documents();
    let plain = documents.iter().filter(|document| {
        tree.lines_of(document, |line| line.ends_with('|') || line.ends_with(">-"))
            .is_empty()
    });
    let is_plain = |line: &str| {
        let value = line
            .trim_start()
            .split_once(": ")
            .map_or("", |(_, value)| value);
        line.starts_with("  ")
            && value.starts_with(|c: char| c.is_ascii_lowercase())
            && !value.contains(['#', ' '])
    };
    plain
        .flat_map(|document| tree.lines_of(document, is_plain))
        .filter(|location| !location.text.contains("- "))
        .collect()
}

fn tab(tree: &mut Tree, random: &mut Random) -> Expected {
    // After a line with a value, YAML would read the line as its continuation.
    let first = |location: &Location| {
        tree.text(&Location {
            line: location.line - 1,
            ..location.clone()
        })
        .ends_with(':')
    };
    let lines: Vec<Location> = plain_lines(tree).into_iter().filter(first).collect();
    let location = random.choose(&lines);
    tree.set(&location, &format!("\t{}", location.text.trim_start()));
    location.expect_finding("build")
}

fn nested(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&plain_lines(tree));
    tree.set(&location, &format!("{}: more", location.text));
    location.expect_finding("build")
}

fn twice(tree: &mut Tree, random: &mut Random) -> Expected {
    // kustomize accepts an annotation twice.
    let lines: Vec<Location> = plain_lines(tree)
        .into_iter()
        .filter(|location| !location.text.contains(".io/"))
        .collect();
    let location = random.choose(&lines);
    tree.insert(&location, &location.text.clone())
        .expect_finding("build")
}

fn variable(tree: &mut Tree, random: &mut Random) -> Expected {
    // Variables with a default need no value.
    let location = random.choose(&tree.lines(|document, line| {
        is_substituted(&document.file)
            && line.contains("${")
            && !line.contains(":=")
            && !line.trim_start().starts_with('#')
    }));
    let text = location.text.replacen('}', "_X}", 1);
    tree.set(&location, &text);
    location.expect_finding("build")
}

/// Chooses the metadata of an object without annotations.
fn metadata(tree: &Tree, random: &mut Random) -> Location {
    let documents: Vec<_> = tree
        .documents()
        .into_iter()
        .filter(|one| is_substituted(&one.file))
        .collect();
    let without = documents.iter().filter(|one| {
        tree.lines_of(one, |line| line.starts_with("  annotations:"))
            .is_empty()
    });
    let lines: Vec<Location> = without
        .flat_map(|one| tree.lines_of(one, |line| line == "metadata:"))
        .collect();
    random.choose(&lines)
}

fn script(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = metadata(tree, random);
    tree.insert(
        &location,
        "  annotations:\n    example.com/script: if [ ${#ARRAY[@]} ]; then exit; fi",
    )
    .below(1)
    .expect_finding("build")
}

fn nameless(tree: &mut Tree, random: &mut Random) -> Expected {
    let documents = tree.documents();
    let document = random.choose(&documents);
    let location = tree.lines_of(&document, |line| line.starts_with("  name: "))[0].clone();
    tree.set(&location, &location.text.replacen("name: ", "nane: ", 1));
    at_start(&document.file, document.start).expect_finding("build")
}

fn kindless(tree: &mut Tree, random: &mut Random) -> Expected {
    let documents = tree.documents();
    let document = random.choose(&documents);
    let location = tree.lines_of(&document, |line| line.starts_with("kind: "))[0].clone();
    tree.set(&location, &location.text.replacen("kind: ", "kidn: ", 1));
    at_start(&document.file, document.start).expect_finding("build")
}

fn at_start(file: &str, line: usize) -> Location {
    Location {
        file: file.to_owned(),
        line,
        text: String::new(),
    }
}

fn same_resource(tree: &mut Tree, random: &mut Random) -> Expected {
    let is_file =
        |line: &str| line.starts_with("  - ") && line.contains(".yaml") && !line.contains(':');
    let location = random.choose(&tree.lines_of_files(is_kustomization_file, is_file));
    tree.insert(&location, &location.text.clone())
        .expect_finding("build")
}

fn same_object(tree: &mut Tree, random: &mut Random) -> Expected {
    let documents = tree.documents();
    let document = random.choose(&documents);
    let text: Vec<String> = tree
        .lines_of(&document, |_| true)
        .into_iter()
        .map(|location| location.text)
        .collect();
    tree.append(&document.file, &text.join("\n"))
        .expect_finding("build")
}

fn aimless(tree: &mut Tree, random: &mut Random) -> Expected {
    let paths = tree.lines_of_files(is_kustomization_file, |line| line.starts_with("  - path: "));
    let files: Vec<String> = paths
        .iter()
        .map(|location| {
            location.file.replace(
                "kustomization.yaml",
                location.text.trim_start_matches("  - path: ").trim(),
            )
        })
        .collect();
    let location = random.choose(&tree.lines_of_files(
        |path| files.iter().any(|file| file == path),
        |line| line.starts_with("  name: "),
    ));
    tree.misspell(&location);
    let start = tree.lines_of_files(
        |path| path == location.file,
        |line| line.starts_with("apiVersion"),
    );
    start[0].expect_finding("build")
}

fn variables_from(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, |line| {
        line == "        name: cluster-settings"
    }));
    tree.misspell(&location);
    location.expect_finding("build")
}

fn encrypted(tree: &mut Tree, _: &mut Random) -> Expected {
    let file = "flux/infrastructure/base/sources/cilium.yaml";
    let text = "apiVersion: v1\nkind: Secret\nmetadata:\n  name: registry\n  namespace: flux-system\nstringData:\n  token: ENC[AES256_GCM,data:eA==,iv:eA==,tag:eA==,type:str]\nsops:\n  version: 3.9.0";
    tree.append(file, text).expect_finding("build")
}

fn remote(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines_of_files(is_kustomization_file, |line| line == "resources:"));
    tree.insert(
        &location,
        "  - https://github.com/example/base//deploy?ref=v1",
    )
    .expect_finding("offline")
}

fn machine_file(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines_of_files(is_kustomization_file, |line| line == "resources:"));
    let file = ["/etc/hostname", "../../../../../../../../etc/hostname"][random.below(2)];
    tree.insert(&location, &format!("  - {file}"))
        .expect_finding("build")
}

fn other_folder(tree: &mut Tree, random: &mut Random) -> Expected {
    let location =
        random.choose(&tree.lines(|document, line| {
            document.kind == "FluxInstance" && line.starts_with("    path: ")
        }));
    tree.misspell(&location);
    location.expect_finding("build")
}

fn component(tree: &mut Tree, random: &mut Random) -> Expected {
    let existing = tree.lines_of_files(is_kustomization_file, |line| line == "components:");
    let is_free =
        |path: &str| is_kustomization_file(path) && existing.iter().all(|one| one.file != path);
    let location = random.choose(&tree.lines_of_files(is_free, |line| line == "resources:"));
    let above = Location {
        line: location.line - 1,
        ..location
    };
    tree.insert(&above, "components:\n  - ../components/none")
        .below(1)
        .expect_finding("build")
}

fn source(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, |line| {
        line == "    name: flux-system"
    }));
    tree.misspell(&location);
    location.expect_finding("build")
}

fn depends_on(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, is_dependency));
    tree.misspell(&location);
    location.expect_finding("depends-on")
}

fn is_dependency(line: &str) -> bool {
    line.starts_with("    - name: ")
}

fn itself(tree: &mut Tree, random: &mut Random) -> Expected {
    let documents: Vec<_> = tree
        .of_kind("Kustomization")
        .into_iter()
        .filter(|one| !tree.lines_of(one, is_dependency).is_empty())
        .collect();
    let document = random.choose(&documents);
    let location = tree.lines_of(&document, is_dependency)[0].clone();
    tree.set(&location, &format!("    - name: {}", document.name));
    Location {
        line: location.line - 1,
        ..location
    }
    .expect_finding("cycle")
}

fn each_other(tree: &mut Tree, random: &mut Random) -> Expected {
    // Finds Kustomizations with a dependency that another Kustomization depends on.
    let documents = tree.of_kind("Kustomization");
    let waits_for = |file: &str, one: &str, other: &str| {
        let of_file =
            |document: &&super::tree::Document| document.file.rsplit_once('/').unwrap().0 == file;
        documents.iter().filter(of_file).any(|document| {
            document.name == one
                && !tree
                    .lines_of(document, |line| line == format!("    - name: {other}"))
                    .is_empty()
        })
    };
    let mut pairs = Vec::new();
    for document in documents
        .iter()
        .filter(|one| !tree.lines_of(one, is_dependency).is_empty())
    {
        let folder = document.file.rsplit_once('/').unwrap().0;
        let others = documents
            .iter()
            .filter(|other| other.file.starts_with(folder));
        pairs.extend(
            others
                .filter(|other| waits_for(folder, &other.name, &document.name))
                .map(|other| (document.clone(), other.clone())),
        );
    }
    let (document, other) = random.choose(&pairs);
    let location = tree.lines_of(&document, is_dependency)[0].clone();
    tree.set(&location, &format!("    - name: {}", other.name));
    // The cycle is reported at the first Kustomization in alphabetical order.
    let first = if document.name < other.name {
        document
    } else {
        other
    };
    tree.lines_of(&first, |line| line == "  dependsOn:")[0].expect_finding("cycle")
}

fn unknown_field(tree: &mut Tree, random: &mut Random) -> Expected {
    // Only the folder of a Flux Kustomization, as kustomize itself refuses unknown fields
    // elsewhere.
    let environments = ["dev", "production"];
    let parts = [
        "apps/{}/",
        "infrastructure/{}/controllers/",
        "infrastructure/{}/configs/",
    ];
    let environment = random.choose(&environments);
    let file = format!(
        "flux/{}kustomization.yaml",
        random.choose(&parts).replace("{}", environment)
    );
    let location =
        random.choose(&tree.lines_of_files(|path| path == file, |line| line == "resources:"));
    let above = Location {
        line: location.line - 1,
        ..location
    };
    tree.insert(&above, "commonLabel: {a: b}")
        .expect_finding("kustomization")
}

fn empty(tree: &mut Tree, random: &mut Random) -> Expected {
    let location = random.choose(&in_kustomizations(tree, |line| line == "spec:"));
    for environment in ["dev", "production"] {
        tree.add_file(
            &format!("flux/nothing/{environment}/kustomization.yaml"),
            "resources: []",
        );
    }
    let text = "apiVersion: kustomize.toolkit.fluxcd.io/v1\nkind: Kustomization\nmetadata:\n  name: nothing\n  namespace: flux-system\nspec:\n  path: ./flux/nothing/ENVIRONMENT\n  prune: true\n  interval: 1h\n  sourceRef:\n    kind: SYNC_KIND\n    name: flux-system";
    tree.append(&location.file, text)
        .below(6)
        .expect_finding("kustomization")
}
