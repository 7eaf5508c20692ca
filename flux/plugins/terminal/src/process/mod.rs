//! Finds and runs the programs that read a repository, such as kustomize, helm and git. The
//! repository may be hostile, so `run` limits them and `confinement` isolates them. All calls
//! block.

pub mod confinement;
mod error;
mod run;
mod search;
mod shim;

pub use error::ProcessError;
pub use run::{
    Scratch, command_line, delay_signals, handle_signals, large_output, output, output_up_to,
};
pub use search::{find, find_on_path, path_from_env, search_path};
pub use shim::{behind_shim, use_shell_environment};
