//! Gets the programs and files that the quickstart and the tests use.
