//! Has no code. The manifest enables the features of dependencies that only the tests and the desktop app need.
