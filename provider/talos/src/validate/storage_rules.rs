//! Rules for volumes and their encryption.

use std::collections::BTreeSet;

use crate::schema::formats::bytes;
use crate::value::ConfigValue;

use super::formats::{NOT_NEGATIVE, TEN_SECONDS_OR_MORE, is_name};
use super::rules::Condition::{Is, IsNot, IsSet, Since};
use super::rules::Rule::{
    self, AtLeastOne, Between, Forbidden, In, OneOf, Required, Satisfies, Valid, When,
};
use super::rules::{Format, RulesByKind, scalar};
use super::selectors::{disk_selector, member_selector, volume_selector};

pub(super) const RULES: RulesByKind = &[
    (
        "ExistingVolumeConfig",
        &[
            Required("name"),
            Valid("name", EXISTING_VOLUME_NAME),
            Required("discovery.volumeSelector.match"),
            Satisfies("discovery.volumeSelector.match", volume_selector),
            MAINTENANCE,
        ],
    ),
    (
        "ExternalVolumeConfig",
        &[
            VOLUME_NAME,
            Required("filesystemType"),
            OneOf("filesystemType", &["virtiofs"]),
            Required("mount.virtiofs.tag"),
        ],
    ),
    (
        "FilesystemScrubConfig",
        &[Valid("interval", TEN_SECONDS_OR_MORE)],
    ),
    ("FilesystemTrimConfig", &[Valid("interval", NOT_NEGATIVE)]),
    ("LVMLogicalVolumeConfig", LOGICAL_VOLUME),
    ("LVMVolumeGroupConfig", &[Valid("name", LVM_NAME), MEMBERS]),
    ("RAIDArrayConfig", &[Valid("name", RAID_NAME), MEMBERS]),
    ("RawVolumeConfig", &[VOLUME_NAME, PARTITION, ENCRYPTION]),
    ("SwapVolumeConfig", &[VOLUME_NAME, PARTITION, ENCRYPTION]),
    ("UnattendedInstallConfig", &[DISK]),
    ("UserVolumeConfig", USER_VOLUME),
    ("VolumeConfig", SYSTEM_VOLUME),
    ("ZswapConfig", &[Between("maxPoolPercent", 0, 100)]),
];

/// The keys of an encrypted volume.
pub(super) const KEYS: &[Rule] = &[
    Required("keys"),
    Satisfies("keys", distinct_slots),
    In("keys[]", &[AtLeastOne(&["static", "nodeID", "kms", "tpm"])]),
];

const USER_VOLUME: &[Rule] = &[
    VOLUME_NAME,
    OneOf("volumeType", &["partition", "disk", "directory"]),
    When(
        Is("volumeType", &["", "partition"]),
        &[PARTITION, FILESYSTEM, ENCRYPTION],
    ),
    When(
        Is("volumeType", &["disk"]),
        &[
            DISK,
            Forbidden("provisioning.minSize", "for a whole disk"),
            Forbidden("provisioning.maxSize", "for a whole disk"),
            Forbidden("provisioning.grow", "for a whole disk"),
            FILESYSTEM,
            ENCRYPTION,
        ],
    ),
    When(
        Is("volumeType", &["directory"]),
        &[
            Forbidden("provisioning", "for a directory"),
            Forbidden("encryption.keys", "for a directory"),
            Forbidden("mount.disableAccessTime", "for a directory"),
            When(
                IsNot("filesystem.type", &["none"]),
                &[Forbidden("filesystem", "for a directory")],
            ),
        ],
    ),
    MAINTENANCE,
];

const SYSTEM_VOLUME: &[Rule] = &[
    Satisfies("provisioning.diskSelector.match", disk_selector),
    SIZES,
    ENCRYPTION,
    MAINTENANCE,
    When(
        Is("name", &["STATE"]),
        &[
            Forbidden("provisioning", "for `STATE`"),
            Forbidden("encryption.keys[].lockToState", "for `STATE`"),
            Forbidden("mount", "for `STATE`"),
        ],
    ),
    When(
        Is("name", &["IMAGECACHE"]),
        &[Forbidden("mount", "for `IMAGECACHE`")],
    ),
];

const LOGICAL_VOLUME: &[Rule] = &[
    Required("name"),
    Valid("name", LVM_NAME),
    Between("mirrors", 1, i64::MAX),
    Between("stripes", 2, i64::MAX),
    When(
        IsNot("type", &["raid1", "raid10"]),
        &[Forbidden("mirrors", "for this `type`")],
    ),
    When(
        IsNot("type", &["raid0", "raid10"]),
        &[Forbidden("stripes", "for this `type`")],
    ),
    Required("provisioning.volumeGroup"),
    Required("provisioning.maxSize"),
    Valid("provisioning.maxSize", NOT_NEGATIVE),
    Satisfies("provisioning", ordered_sizes),
];

const VOLUME_NAME: Rule = In(
    "",
    &[
        Required("name"),
        Valid(
            "name",
            Format {
                expected: "at most 34 letters, digits and hyphens",
                is_valid: |name| is_name(name, "-", 34),
            },
        ),
    ],
);

const EXISTING_VOLUME_NAME: Format = Format {
    expected: "letters, digits and hyphens",
    is_valid: |name| is_name(name, "-", usize::MAX),
};

const LVM_NAME: Format = Format {
    expected: "at most 63 letters, digits, hyphens and underscores",
    is_valid: |name| is_name(name, "-_", 63),
};

const RAID_NAME: Format = Format {
    expected: "at most 32 letters, digits, hyphens and underscores",
    is_valid: |name| is_name(name, "-_", 32),
};

const DISK: Rule = In(
    "",
    &[
        Required("provisioning.diskSelector.match"),
        Satisfies("provisioning.diskSelector.match", disk_selector),
    ],
);

const MEMBERS: Rule = In(
    "",
    &[
        Required("name"),
        Required("provisioning.volumeSelector.match"),
        Satisfies("provisioning.volumeSelector.match", member_selector),
    ],
);

const PARTITION: Rule = In(
    "",
    &[
        DISK,
        SIZES,
        In("provisioning", &[AtLeastOne(&["minSize", "maxSize"])]),
    ],
);

const SIZES: Rule = In(
    "provisioning",
    &[
        Satisfies("", ordered_sizes),
        When(Since(13), &[Valid("minSize", NOT_NEGATIVE)]),
    ],
);

const FILESYSTEM: Rule = In(
    "filesystem",
    &[
        When(
            IsNot("type", &["none"]),
            &[OneOf("type", &["xfs", "ext4", "btrfs"])],
        ),
        When(
            Is("type", &["ext4", "btrfs"]),
            &[
                Forbidden("projectQuotaSupport", "unless `type` is `xfs`"),
                Forbidden("xfs", "unless `type` is `xfs`"),
            ],
        ),
    ],
);

const ENCRYPTION: Rule = In(
    "encryption",
    &[
        When(
            IsSet("keys"),
            &[Required("provider"), OneOf("provider", &["luks2"])],
        ),
        When(Is("provider", &["luks2"]), KEYS),
        Between("keys[].tpm.options.pcrs[]", 0, 23),
    ],
);

const MAINTENANCE: Rule = In(
    "",
    &[
        Valid("trim.interval", NOT_NEGATIVE),
        Valid("scrub.interval", TEN_SECONDS_OR_MORE),
    ],
);

fn distinct_slots(keys: &ConfigValue) -> Result<(), String> {
    let keys = keys.as_list().unwrap_or_default().iter();
    let mut slots = BTreeSet::new();
    for key in keys.filter(|key| key.as_map().is_some()) {
        // A key without a slot uses slot 0.
        if !slots.insert(scalar(key, "slot").trim_start_matches('0')) {
            return Err("two keys have the same `slot`".to_owned());
        }
    }
    Ok(())
}

/// Compares absolute sizes. Relative ones depend on the disk.
fn ordered_sizes(provisioning: &ConfigValue) -> Result<(), String> {
    let size = |field| bytes(scalar(provisioning, field));
    match (size("minSize"), size("maxSize")) {
        (Some(min), Some(max)) if min > max => Err("`minSize` exceeds `maxSize`".to_owned()),
        _ => Ok(()),
    }
}
