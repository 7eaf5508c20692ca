//! Ties each request to its target and its answer.

use crate::{Message, Outcome, Reply};

/// Something that the provider answers. The methods have no default bodies, so that only this
/// crate compiles the code for JSON.
pub trait Request {
    /// What the request is about, such as a cloud region.
    type Target;
    /// What the provider returns if it succeeds.
    type Answer;

    /// Returns what the plugin sends.
    fn to(self, target: Self::Target) -> Message;

    /// Returns what the provider prints.
    fn reply(&self, answer: Self::Answer) -> Reply;

    /// Reads what the provider has printed. Returns `None` if that is no reply to this request.
    fn read_reply(output: &str) -> Option<Outcome<Self::Answer>>;
}

/// Declares the requests of one variant of [`Message`]: a struct for each, and an enum of all. A
/// last field `; secret NAME` is a `SecretText`, which `Debug` leaves out.
macro_rules! requests {
    (
        Message::$variant:ident($target:ty, $group:ident);
        $(
            $(#[$attribute:meta])*
            $name:ident {
                $($(#[$doc:meta])* $field:ident: $type:ty),* $(,)?
                $(; secret $secret:ident)?
            } -> $answer:ty;
        )*
    ) => {
        /// Any request of this module.
        #[derive(Debug, serde::Deserialize, serde::Serialize)]
        #[allow(missing_docs, reason = "the structs have the descriptions")]
        pub enum $group {
            $($name($name),)*
        }

        $(
            $(#[$attribute])*
            #[derive(serde::Deserialize, serde::Serialize)]
            #[serde(deny_unknown_fields)]
            #[allow(missing_docs, reason = "the request's description covers most fields")]
            pub struct $name {
                $($(#[$doc])* pub $field: $type,)*
                $(pub $secret: $crate::SecretText,)?
            }

            impl std::fmt::Debug for $name {
                fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.debug_struct(stringify!($name))
                        $(.field(stringify!($field), &self.$field))*
                        .finish()
                }
            }

            impl $crate::Request for $name {
                type Target = $target;
                type Answer = $answer;

                fn to(self, target: $target) -> $crate::Message {
                    $crate::Message::$variant(target, $group::$name(self))
                }

                fn reply(&self, answer: $answer) -> $crate::Reply {
                    $crate::Reply::new(&Ok(answer))
                }

                fn read_reply(output: &str) -> Option<$crate::Outcome<$answer>> {
                    serde_json::from_str(output).ok()
                }
            }
        )*
    };
}

pub(crate) use requests;
