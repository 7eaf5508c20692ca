//! Lets patches configure the kubelet in both forms, whatever the config contract.
//!
//! Talos refuses `machine.kubelet` beside the documents that replace it, but only that field has
//! `extraMounts`, which storage drivers such as Longhorn need. So once a config has
//! the field, the settings of those documents move into it.

use crate::patch::{ApplyError, Patch};
use crate::value::{ConfigValue, value};

use super::documents::Documents;

const FIELD: [&str; 2] = ["machine", "kubelet"];
const FIELD_TYPE: &str = "*@v1alpha1.KubeletConfig";

/// Applies a patch, and leaves the kubelet's settings in one form. Those of the patch win.
pub(super) fn apply(patch: &Patch, documents: &mut Documents) -> Result<(), ApplyError> {
    let has_field = |documents: &Documents| {
        let field = documents.main().and_then(|main| main.at(&FIELD));
        field.is_some_and(|field| field.as_map().is_some())
    };
    let had_field = has_field(documents);
    patch.apply(documents)?;
    if !has_field(documents) {
        return Ok(());
    }
    let kubelet = documents.take("KubeletConfig");
    let providers = documents.take("KubeCredentialProviderConfig");
    if kubelet.is_none() && providers.is_none() {
        return Ok(());
    }
    let mut moved = as_field(kubelet.as_ref(), providers.as_ref());
    let Some(field) = documents.at_mut(None, &FIELD) else {
        return Ok(());
    };
    if !had_field {
        std::mem::swap(field, &mut moved);
    }
    patch.merge(field, &moved, FIELD_TYPE)
}

/// Returns the `machine.kubelet` that means the same as these documents.
fn as_field(kubelet: Option<&ConfigValue>, providers: Option<&ConfigValue>) -> ConfigValue {
    let setting = |name| kubelet?.at(&[name]).cloned();
    value!({
        "image"?: setting("image"),
        "clusterDNS"?: setting("clusterDNS"),
        "extraArgs"?: setting("extraArgs"),
        "extraConfig"?: setting("config"),
        "credentialProviderConfig"?: providers.and_then(|document| document.at(&["configuration"]).cloned()),
        "defaultRuntimeSeccompProfileEnabled"?: setting("defaultRuntimeSeccompProfileEnabled"),
        "disableManifestsDirectory"?: kubelet.map(|_| true),
    })
}
