//! Chooses the plans of a guided sweep from the states that earlier runs reached.
