//! Nested block types: collections of models.

use std::collections::BTreeMap;

use super::{BlockField, BlockValue, Model, wrong_type};
use crate::cty::Cty;
use crate::diagnostics::{Diagnostic, Diagnostics};
use crate::path::Path;
use crate::schema::{Block, Nesting};
use crate::set::Set;
use crate::value::Value;

impl<M: Model> BlockValue for Vec<M> {
    const NESTING: Nesting = Nesting::List;

    fn schema() -> Block {
        M::schema()
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::List(blocks) = value else {
            return Err(wrong_type(path, "a list"));
        };
        blocks
            .into_iter()
            .enumerate()
            .map(|(index, block)| M::from_cty(block, &path.clone().element(index)))
            .collect()
    }

    fn to_cty(&self) -> Cty {
        Cty::List(self.iter().map(BlockValue::to_cty).collect())
    }

    fn absent() -> Value<Self> {
        Value::Known(Self::new())
    }

    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics) {
        for (index, block) in self.iter().enumerate() {
            block.validate(&path.clone().element(index), diagnostics);
        }
    }
}

impl<M: Model> BlockValue for BTreeMap<String, M> {
    const NESTING: Nesting = Nesting::Map;

    fn schema() -> Block {
        M::schema()
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::Map(blocks) = value else {
            return Err(wrong_type(path, "a map"));
        };
        blocks
            .into_iter()
            .map(|(label, block)| {
                let block = M::from_cty(block, &path.clone().element(&label))?;
                Ok((label, block))
            })
            .collect()
    }

    fn to_cty(&self) -> Cty {
        Cty::Map(
            self.iter()
                .map(|(label, block)| (label.clone(), block.to_cty()))
                .collect(),
        )
    }

    fn absent() -> Value<Self> {
        Value::Known(Self::new())
    }

    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics) {
        for (label, block) in self {
            block.validate(&path.clone().element(label), diagnostics);
        }
    }
}

impl<M: Model> BlockValue for Set<M> {
    const NESTING: Nesting = Nesting::Set;

    fn schema() -> Block {
        M::schema()
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        let Cty::List(blocks) = value else {
            return Err(wrong_type(path, "a set"));
        };
        Self::decode(blocks, |block| M::from_cty(block, path).map(Value::Known))
    }

    fn to_cty(&self) -> Cty {
        // A null block is an omitted one. Unknown blocks are kept, so that the check of the plan
        // reports them.
        let mut blocks: Vec<Cty> = self
            .iter()
            .filter(|block| !block.is_null())
            .map(BlockField::write)
            .collect();
        blocks.sort();
        Cty::List(blocks)
    }

    fn absent() -> Value<Self> {
        Value::Known(Self::default())
    }

    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics) {
        // Terraform has no paths for elements of a set.
        for block in self.iter().filter_map(Value::known) {
            block.validate(path, diagnostics);
        }
    }
}

/// A nested block that is never null (nesting mode `NestingGroup`): if the configuration omits it,
/// its attributes are null.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct GroupBlock<M>(pub M);

impl<M: Model> BlockValue for GroupBlock<M> {
    const NESTING: Nesting = Nesting::Group;

    fn schema() -> Block {
        M::schema()
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        M::from_cty(value, path).map(Self)
    }

    fn to_cty(&self) -> Cty {
        self.0.to_cty()
    }

    fn absent() -> Value<Self> {
        // Decoding an empty object cannot fail: every field is null or absent.
        M::from_cty(Cty::Map(BTreeMap::new()), &Path::root())
            .ok()
            .map(Self)
            .into()
    }

    fn validate(&self, path: &Path, diagnostics: &mut Diagnostics) {
        self.0.validate(path, diagnostics);
    }
}
