//! The user's tags as labels. The provider's own tags do not fit into labels.

use clouds::tags::Tags;

/// A change of the user's tags. Labels that others have set stay.
#[derive(Clone, Copy)]
pub(crate) struct LabelChange<'a> {
    pub(crate) previous: &'a Tags,
    pub(crate) desired: &'a Tags,
}

impl LabelChange<'_> {
    /// Returns the new labels of an object, unless it has them.
    pub(crate) fn of<'l>(
        self,
        current: impl IntoIterator<Item = (&'l String, &'l String)>,
    ) -> Option<Tags> {
        let current: Tags = current
            .into_iter()
            .map(|(key, value)| (key.clone(), value.clone()))
            .collect();
        let mut labels = current.clone();
        labels.retain(|key, _| !self.previous.contains_key(key));
        labels.extend(self.desired.clone());
        (labels != current).then_some(labels)
    }
}
