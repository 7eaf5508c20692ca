//! What an image adds to the stock Talos (`pkg/schematic` of siderolabs/image-factory).

use std::collections::BTreeSet;
use std::fmt;

use serde_json::Value as Json;

/// Something that a machine may need, and that the stock image does not have.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Addition {
    /// A system extension, by its name without the publisher.
    Extension(String),
    /// The firmware and boot loader of a board.
    Overlay(String),
    /// An option of that overlay, by its key.
    OverlayOption(String),
    /// A kernel argument.
    KernelArgument(String),
    /// Another setting of a schematic, by its key.
    Customization(String),
    /// Whatever the schematic with this ID has, which could not be read.
    Schematic(String),
    /// Whatever this installer has, which no Image Factory has built.
    Installer(String),
}

impl Addition {
    /// Takes a name with or without its publisher. Nodes report it without.
    pub fn extension(name: &str) -> Self {
        Self::Extension(name.rsplit('/').next().unwrap_or(name).to_owned())
    }

    /// Returns what a schematic adds, or `None` if the text is not a schematic.
    pub(crate) fn all_in(schematic: &str) -> Option<BTreeSet<Self>> {
        let schematic: Json = serde_saphyr::from_str(schematic).ok()?;
        let customization = schematic.get("customization")?.as_object()?;
        let texts = |pointer| {
            let list = schematic.pointer(pointer).and_then(Json::as_array);
            list.into_iter().flatten().filter_map(Json::as_str)
        };
        let overlay = schematic.pointer("/overlay/name").and_then(Json::as_str);
        let options = schematic
            .pointer("/overlay/options")
            .and_then(Json::as_object);
        // An installer leaves `meta` on the disk, and the rest is only for disk images.
        let listed = ["systemExtensions", "extraKernelArgs", "meta", "diskImage"];
        let others = customization
            .keys()
            .filter(|key| !listed.contains(&key.as_str()));

        let mut all = BTreeSet::new();
        all.extend(
            texts("/customization/systemExtensions/officialExtensions").map(Self::extension),
        );
        all.extend(
            texts("/customization/extraKernelArgs").map(|it| Self::KernelArgument(it.to_owned())),
        );
        all.extend(overlay.map(|name| Self::Overlay(name.to_owned())));
        all.extend(
            options
                .into_iter()
                .flatten()
                .map(|(key, _)| Self::OverlayOption(key.clone())),
        );
        all.extend(others.cloned().map(Self::Customization));
        Some(all)
    }
}

/// As `KIND:NAME`.
impl fmt::Display for Addition {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, name) = match self {
            Self::Extension(name) => ("extension", name.as_str()),
            Self::Overlay(name) => ("overlay", name.as_str()),
            Self::OverlayOption(key) => ("overlay_option", key.as_str()),
            // Without the value, which can be a token.
            Self::KernelArgument(text) => {
                ("kernel_argument", text.split('=').next().unwrap_or(text))
            }
            Self::Customization(key) => ("customization", key.as_str()),
            Self::Schematic(id) => ("schematic", id.as_str()),
            Self::Installer(image) => ("installer", image.as_str()),
        };
        write!(formatter, "{kind}:{name}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_all_that_a_schematic_adds() {
        let schematic = "overlay: {image: siderolabs/sbc-raspberrypi, name: rpi_generic, options: {configTxt: a}}\n\
                         customization: {extraKernelArgs: [a=secret], bootloader: grub, meta: [{key: 1}], \
                         systemExtensions: {officialExtensions: [siderolabs/gvisor]}}";
        let all = Addition::all_in(schematic).unwrap();
        let expected = [
            "extension:gvisor",
            "overlay:rpi_generic",
            "overlay_option:configTxt",
            "kernel_argument:a",
            "customization:bootloader",
        ];
        assert_eq!(
            all.iter().map(Addition::to_string).collect::<Vec<_>>(),
            expected
        );
        assert_eq!(Addition::all_in("customization: {}"), Some(BTreeSet::new()));
        assert_eq!(Addition::all_in(""), None);
    }
}
