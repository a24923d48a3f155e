//! Has no code. The manifest enables the features that any crate of the workspace needs, so that each library is compiled once.
