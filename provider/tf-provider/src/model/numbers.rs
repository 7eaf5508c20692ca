//! Attribute types for numbers. Errors never contain the number, because it can be sensitive.

use super::{AttributeValue, wrong_type};
use crate::cty::number::Number;
use crate::cty::{Cty, Type};
use crate::diagnostics::Diagnostic;
use crate::path::Path;

impl AttributeValue for Number {
    fn ty() -> Type {
        Type::Number
    }

    fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
        match value {
            Cty::Number(number) => Ok(number),
            _ => Err(wrong_type(path, Type::Number.noun())),
        }
    }

    fn to_cty(&self) -> Cty {
        Cty::Number(self.clone())
    }
}

/// Implements a type whose values Terraform and Rust print in the same way.
macro_rules! number {
    ($ty:ty, $is_valid:expr, $problem:literal, $expected:literal) => {
        impl AttributeValue for $ty {
            fn ty() -> Type {
                Type::Number
            }

            fn from_cty(value: Cty, path: &Path) -> Result<Self, Diagnostic> {
                let digits = Number::from_cty(value, path)?.to_string();
                digits
                    .parse::<Self>()
                    .ok()
                    .filter($is_valid)
                    .ok_or_else(|| {
                        Diagnostic::error(format!(concat!("`{}` ", $problem), path))
                            .detail(format!($expected, Self::MIN, Self::MAX))
                            .at(path.clone())
                    })
            }

            fn to_cty(&self) -> Cty {
                // Terraform has no NaN, and a state cannot have an infinite number.
                Number::parse(&self.to_string()).map_or(Cty::Null, Cty::Number)
            }
        }
    };
}

macro_rules! integers {
    ($($ty:ty),*) => {
        $(number!($ty, |_| true, "is not a valid integer", "Use a whole number from {} to {}.");)*
    };
}

// A float is the nearest one to the number. The plan and the state keep the configured digits.
macro_rules! floats {
    ($($ty:ty),*) => {
        $(number!($ty, |it| it.is_finite(), "is out of range", "Use a number from {:e} to {:e}.");)*
    };
}

integers!(i8, i16, i32, i64, u8, u16, u32, u64, usize);
floats!(f32, f64);
