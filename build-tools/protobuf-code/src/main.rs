//! Prints the folder with the code that `build.rs` has generated. It has the layout of the
//! repository. `make docs` copies the code from there, and `make lint` compares it.

#[allow(clippy::print_stdout, reason = "the result")]
fn main() {
    println!("{}", env!("OUT_DIR"));
}
