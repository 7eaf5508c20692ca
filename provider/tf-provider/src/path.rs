//! Paths to attributes, blocks and their elements.

use std::fmt;

/// The path from a resource's root to one of its values. Create it with [`path!`](crate::path!).
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Path(Vec<PathStep>);

/// One step of a [`Path`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum PathStep {
    /// The name of an attribute or block.
    Attribute(String),
    /// The key of a map element, or the label of a block.
    Key(String),
    /// The index of a list element.
    Index(i64),
}

impl Path {
    /// Returns the path of the resource itself.
    pub fn root() -> Self {
        Self::default()
    }

    /// Appends the attribute or block `name`.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>) -> Self {
        self.0.push(PathStep::Attribute(name.into()));
        self
    }

    /// Appends an element: a map key (string) or a list index (integer).
    #[must_use]
    pub fn element(mut self, key: impl Into<ElementKey>) -> Self {
        self.0.push(key.into().0);
        self
    }

    /// Returns the steps, starting at the root.
    pub fn steps(&self) -> &[PathStep] {
        &self.0
    }

    /// Returns whether this is the path of the resource itself.
    pub fn is_root(&self) -> bool {
        self.0.is_empty()
    }
}

impl FromIterator<PathStep> for Path {
    fn from_iter<I: IntoIterator<Item = PathStep>>(steps: I) -> Self {
        Self(steps.into_iter().collect())
    }
}

/// The key or index of an element, for [`Path::element`].
#[derive(Clone, Debug)]
pub struct ElementKey(PathStep);

impl From<&str> for ElementKey {
    fn from(key: &str) -> Self {
        Self(PathStep::Key(key.to_owned()))
    }
}

impl From<String> for ElementKey {
    fn from(key: String) -> Self {
        Self(PathStep::Key(key))
    }
}

impl From<&String> for ElementKey {
    fn from(key: &String) -> Self {
        Self(PathStep::Key(key.clone()))
    }
}

impl From<usize> for ElementKey {
    fn from(index: usize) -> Self {
        Self(PathStep::Index(i64::try_from(index).unwrap_or(i64::MAX)))
    }
}

impl From<i64> for ElementKey {
    fn from(index: i64) -> Self {
        Self(PathStep::Index(index))
    }
}

impl From<i32> for ElementKey {
    fn from(index: i32) -> Self {
        Self(PathStep::Index(index.into()))
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, step) in self.0.iter().enumerate() {
            match step {
                PathStep::Attribute(name) if position == 0 => f.write_str(name)?,
                PathStep::Attribute(name) => write!(f, ".{name}")?,
                PathStep::Key(key) => write!(f, "[{key:?}]")?,
                PathStep::Index(index) => write!(f, "[{index}]")?,
            }
        }
        Ok(())
    }
}

/// Creates a [`Path`](crate::Path). Attributes and blocks are names, elements are in brackets.
///
/// ```
/// use tf_provider::path;
///
/// let pool = "general";
/// assert_eq!(path!("control_plane", "count").to_string(), "control_plane.count");
/// assert_eq!(path!("worker_pool", [pool], "taints", [0]).to_string(), "worker_pool[\"general\"].taints[0]");
/// ```
#[macro_export]
macro_rules! path {
    (@ $path:expr;) => { $path };
    (@ $path:expr; [$element:expr] $(, $($rest:tt)*)?) => { $crate::path!(@ $path.element($element); $($($rest)*)?) };
    (@ $path:expr; $name:expr $(, $($rest:tt)*)?) => { $crate::path!(@ $path.attribute($name); $($($rest)*)?) };
    ($($steps:tt)*) => { $crate::path!(@ $crate::Path::root(); $($steps)*) };
}
