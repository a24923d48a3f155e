//! The message for a machine on which no window can be opened.

/// Formats the window library's error with the packages to install and an alternative command.
pub fn advice(error: &str) -> String {
    // The library's source location is of no use to the user, so it is removed.
    let reason =
        error.split_once(".rs:").and_then(|(_, after)| after.split_once(": ")).map_or(error, |(_, message)| message);
    format!(
        "no window can be opened: {reason}\n\
         A display is needed (DISPLAY or WAYLAND_DISPLAY), with OpenGL. On Debian and Ubuntu install:\n\
         \n    apt-get install libx11-6 libx11-xcb1 libxcursor1 libxi6 libxkbcommon-x11-0 libgl1\n\n\
         Without a display, draw a picture instead:\n\
         \n    odradek-visualizer render TRACE --at violation:1 --out shot.png"
    )
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_missing_display_error_lists_the_packages_to_install() {
        let advice = super::advice("no display");
        assert!(advice.contains("libgl1") && advice.contains("odradek-visualizer render"));
        let with_location =
            super::advice("winit EventLoopError: os error at /a/linux/mod.rs:788: no connection: refused");
        assert!(with_location.starts_with("no window can be opened: no connection: refused\n"), "{with_location}");
    }
}
