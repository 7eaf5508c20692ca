//! The parts of S3's responses that the provider reads.

use serde::Deserialize;

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ErrorResponse {
    pub(crate) code: Option<String>,
    pub(crate) message: Option<String>,
    pub(crate) request_id: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct BucketList {
    pub(crate) buckets: Buckets,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Buckets {
    #[serde(default, rename = "Bucket")]
    pub(crate) entries: Vec<BucketEntry>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct BucketEntry {
    pub(crate) name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AccessControlPolicy {
    pub(crate) owner: Grantee,
    pub(crate) access_control_list: AccessControlList,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct AccessControlList {
    #[serde(default, rename = "Grant")]
    pub(crate) grants: Vec<Grant>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Grant {
    pub(crate) grantee: Grantee,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Grantee {
    /// `None` for a group, such as all users.
    #[serde(rename = "ID")]
    pub(crate) id: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ObjectList {
    #[serde(default)]
    pub(crate) contents: Vec<ObjectEntry>,
    #[serde(default)]
    pub(crate) is_truncated: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct ObjectEntry {
    pub(crate) key: String,
    pub(crate) size: u64,
}

/// Versions and delete markers come in any order.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct VersionList {
    #[serde(default, rename = "$value")]
    pub(crate) entries: Vec<VersionEntry>,
}

impl VersionList {
    pub(crate) fn versions(self) -> impl Iterator<Item = Version> {
        self.entries.into_iter().filter_map(|entry| match entry {
            VersionEntry::Version(version) => Some(version),
            VersionEntry::Other => None,
        })
    }
}

#[derive(Deserialize)]
pub(crate) enum VersionEntry {
    #[serde(alias = "DeleteMarker")]
    Version(Version),
    #[serde(other)]
    Other,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Version {
    pub(crate) key: String,
    pub(crate) version_id: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct NewUpload {
    pub(crate) upload_id: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct UploadList {
    #[serde(default, rename = "Upload")]
    pub(crate) uploads: Vec<UploadEntry>,
    #[serde(default)]
    pub(crate) is_truncated: bool,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct UploadEntry {
    pub(crate) key: String,
    pub(crate) upload_id: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Versioning {
    pub(crate) status: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Lifecycle {
    #[serde(default, rename = "Rule")]
    pub(crate) rules: Vec<LifecycleRule>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Filter {
    pub(crate) prefix: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct LifecycleRule {
    pub(crate) filter: Option<Filter>,
    /// The older form of the filter.
    pub(crate) prefix: Option<String>,
    #[serde(rename = "ID")]
    pub(crate) id: Option<String>,
    pub(crate) status: String,
    pub(crate) expiration: Option<Period>,
    pub(crate) noncurrent_version_expiration: Option<Period>,
    pub(crate) abort_incomplete_multipart_upload: Option<Period>,
}

/// When an action of a lifecycle rule happens.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Period {
    #[serde(alias = "NoncurrentDays", alias = "DaysAfterInitiation")]
    pub(crate) days: Option<u32>,
}

#[cfg(test)]
mod tests {
    use quick_xml::de::from_str;

    use super::*;

    #[test]
    fn reads_mixed_versions_and_delete_markers() {
        let document = r#"<ListVersionsResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
            <Name>bucket</Name><Prefix/><IsTruncated>false</IsTruncated>
            <Version><Key> a </Key><VersionId>1</VersionId><Owner><ID>1</ID></Owner></Version>
            <DeleteMarker><Key>b &amp; c</Key><VersionId>2</VersionId></DeleteMarker>
            <Version><Key>d</Key><VersionId>null</VersionId></Version>
        </ListVersionsResult>"#;
        let versions = from_str::<VersionList>(document).unwrap().versions();
        let keys: Vec<String> = versions.map(|version| version.key).collect();
        assert_eq!(keys, [" a ", "b & c", "d"]);
    }

    #[test]
    fn an_invalid_size_is_an_error() {
        let document = "<List><Contents><Key>a</Key><Size>large</Size></Contents></List>";
        assert!(from_str::<ObjectList>(document).is_err());
    }
}
