//! The program of the stand-in's image: README.md

use stand_in::pod;

fn main() -> std::io::Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        // Control gets this option.
        [] | ["--json-logs"] => pod::service(),
        ["store"] => pod::store(),
        ["switch", behavior] => pod::switch(behavior),
        _ => Err(std::io::Error::other(
            "usage: stand-in [store | switch BEHAVIOR]",
        )),
    }
}
