//! The security contexts of pods and containers.

use crate::built_in::field::{Field, unique};
use crate::built_in::formats::Format;

pub(super) fn pod(pod: &Field<'_>) {
    let context = pod.get("securityContext");
    shared_fields(&context);
    id(&context.get("fsGroup"));
    context.each("supplementalGroups").iter().for_each(id);
    context
        .get("seLinuxChangePolicy")
        .one_of(&["Recursive", "MountOption"]);
    let names: Vec<Field<'_>> = context
        .each("sysctls")
        .iter()
        .map(|sysctl| sysctl.get("name"))
        .collect();
    for name in &names {
        let is_part = |part: &str| Format::DnsSubdomain.matches(&part.replace('_', "-"));
        name.refuse_if(
            !name.text().split(['.', '/']).all(is_part),
            "must be the name of a kernel parameter, such as `net.core.somaxconn`",
        );
    }
    unique(names);
    let shares_processes = pod.get("shareProcessNamespace");
    shares_processes.refuse_if(
        shares_processes.is_true() && pod.get("hostPID").is_true(),
        "must not be true with `hostPID`",
    );
    if pod.get("hostUsers").value == false {
        for field in ["hostPID", "hostIPC"].map(|key| pod.get(key)) {
            field.refuse_if(field.is_true(), "must not be true if `hostUsers` is false");
        }
    }
}

pub(super) fn container(context: &Field<'_>, pod: &Field<'_>) {
    shared_fields(context);
    let mount = context.get("procMount");
    mount.refuse_if(
        mount.is("Unmasked") && pod.get("hostUsers").value != false,
        "must not be `Unmasked` unless `hostUsers` is false",
    );
    let escalation = context.get("allowPrivilegeEscalation");
    let is_admin = context
        .each("capabilities.add")
        .iter()
        .any(|capability| capability.is("CAP_SYS_ADMIN"));
    escalation.refuse_if(
        escalation.value == false && (context.get("privileged").is_true() || is_admin),
        "must not be false with `privileged` or `CAP_SYS_ADMIN`",
    );
}

fn shared_fields(context: &Field<'_>) {
    id(&context.get("runAsUser"));
    id(&context.get("runAsGroup"));
    context
        .get("seccompProfile.localhostProfile")
        .format(Format::RelativePath);
    for profile in ["seccompProfile", "appArmorProfile"].map(|key| context.get(key)) {
        let (profile_type, file) = (profile.get("type"), profile.get("localhostProfile"));
        if !profile_type.is("Localhost") {
            file.forbid_with(&profile_type, "unless `type` is `Localhost`");
        } else if file.value.is_null() {
            file.require_with(&profile_type, "if `type` is `Localhost`");
        }
    }
}

fn id(id: &Field<'_>) {
    id.within(0..=i32::MAX.into());
}
