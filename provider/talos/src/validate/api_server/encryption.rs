//! The providers that encrypt objects in etcd.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use zeroize::Zeroizing;

use crate::validate::formats::KEY_OF_32_BYTES;
use crate::validate::rules::Format;
use crate::validate::rules::Rule::{self, AtLeastOne, AtMostOne, In, Required, Unique, Valid};

pub(super) const CONFIGURATION: &[Rule] = &[In(
    "resources[]",
    &[
        Required("resources"),
        Unique("resources[]"),
        Required("providers"),
        In("providers[]", PROVIDER),
    ],
)];

const TYPES: &[&str] = &["aescbc", "aesgcm", "identity", "kms", "secretbox"];

const PROVIDER: &[Rule] = &[
    AtLeastOne(TYPES),
    AtMostOne(TYPES),
    In("aescbc", &[KEYS, Valid("keys[].secret", AES_KEY)]),
    In("aesgcm", &[KEYS, Valid("keys[].secret", AES_KEY)]),
    In(
        "secretbox",
        &[KEYS, Valid("keys[].secret", KEY_OF_32_BYTES)],
    ),
    In("kms", &[Required("name"), Required("endpoint")]),
];

const KEYS: Rule = In(
    "",
    &[
        Required("keys"),
        In("keys[]", &[Required("name"), Required("secret")]),
    ],
);

const AES_KEY: Format = Format {
    expected: "16, 24 or 32 bytes in base64",
    is_valid: |text| {
        let key = STANDARD.decode(text.replace(['\r', '\n'], ""));
        key.is_ok_and(|key| [16, 24, 32].contains(&Zeroizing::new(key).len()))
    },
};
