//! The command line of `odradek-visualizer`: opens a trace in a window, or renders it to a PNG or GIF.

use std::io::Read;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Parser, Subcommand, ValueEnum};
use visualizer_ui::app::command::Command as AppCommand;
use visualizer_ui::app::layouts::Preset;
use visualizer_ui::app::{App, Settings, Start};
use visualizer_ui::film::{self, Film};
use visualizer_ui::headless::{self, Screen};
use visualizer_ui::model::{At, FocusLink, Model, load};
use visualizer_ui::theme::Theme;

/// Replay the trace of a run and see the cause of a violation.
#[derive(Parser)]
#[command(name = "odradek-visualizer", version, about, args_conflicts_with_subcommands = true)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    view: ViewArguments,
    /// Run this scenario, given by its file or its built-in name, and play it.
    #[arg(long, value_name = "SCENARIO", conflicts_with_all = ["trace", "at", "focus"])]
    run: Option<String>,
}

#[derive(Args)]
struct ViewArguments {
    /// The trace, or a run's folder; without it the window shows the scenarios, and `render` draws the bundled example.
    trace: Option<PathBuf>,
    /// Where to look first: `violation:1`, `12.5s` or `event:48211`.
    #[arg(long)]
    at: Option<At>,
    /// The subject to show: `orders/0`, `broker-1`, or `orders/0:283` for the record at that offset. With queues: `mail`,
    /// or `shop-0:17` for that message.
    #[arg(long)]
    focus: Option<FocusLink>,
    /// A second trace, shown beside the first.
    #[arg(long, requires = "trace")]
    beside: Option<PathBuf>,
    /// Which panels. By default, a link to a violation or a record opens `investigate`, one to an event `events`, and anything
    /// else `watch`, or in a window the layout that you chose last.
    #[arg(long, value_enum)]
    layout: Option<LayoutName>,
}

#[derive(Subcommand)]
enum Command {
    /// Draw a picture or a film, with no display and no GPU; the same input gives the same bytes.
    Render {
        #[command(flatten)]
        view: ViewArguments,
        /// The file to write: a PNG, or a GIF that plays the time from --from to --to.
        #[arg(long)]
        out: PathBuf,
        /// Select time from here on: `violation:1`, `12.5s` or `event:48211`. A picture has its figures, a GIF plays it.
        #[arg(long, requires = "to")]
        from: Option<At>,
        /// Select time up to here.
        #[arg(long, requires = "from")]
        to: Option<At>,
        /// The length of a GIF in seconds.
        #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=120))]
        seconds: u32,
        /// Light or dark.
        #[arg(long, value_enum, default_value = "dark")]
        theme: ThemeName,
        /// Width and height in points.
        #[arg(long, default_value = "1600x900", value_parser = parse_size)]
        size: (u32, u32),
        /// Pixels per point.
        #[arg(long, default_value_t = 1.0, value_parser = parse_scale)]
        scale: f32,
        /// Also draw the editor of the run's faults and settings.
        #[arg(long)]
        editor: bool,
    },
}

#[derive(Clone, Copy, ValueEnum)]
enum LayoutName {
    Watch,
    #[value(alias = "triage")]
    Investigate,
    Log,
    Output,
    Journey,
    #[value(alias = "messages")]
    Topics,
    Health,
    Events,
}

impl ViewArguments {
    /// Creates an app that opens its first trace at these arguments' position and in their layout.
    fn app(&self, settings: Settings) -> App {
        let mut app = App::new(settings, Start { at: self.at, focus: self.focus });
        if let Some(layout) = self.layout {
            app.start_in(match layout {
                LayoutName::Watch => Preset::Watch,
                LayoutName::Investigate => Preset::Triage,
                LayoutName::Log => Preset::Log,
                LayoutName::Output => Preset::Output,
                LayoutName::Journey => Preset::Journey,
                LayoutName::Topics => Preset::Topics,
                LayoutName::Health => Preset::Health,
                LayoutName::Events => Preset::Events,
            });
        }
        app
    }
}

#[derive(Clone, Copy, ValueEnum)]
enum ThemeName {
    Dark,
    Light,
}

fn parse_size(text: &str) -> Result<(u32, u32), String> {
    let parsed = text.split_once('x').and_then(|(width, height)| Some((width.parse().ok()?, height.parse().ok()?)));
    match parsed {
        Some((width, height)) if (200..=8000).contains(&width) && (150..=8000).contains(&height) => Ok((width, height)),
        _ => Err("must be WIDTHxHEIGHT in points, such as 1600x900; from 200x150 to 8000x8000".into()),
    }
}

fn parse_scale(text: &str) -> Result<f32, String> {
    let parsed = text.parse::<f32>().ok().filter(|scale| (0.5..=4.0).contains(scale));
    parsed.ok_or_else(|| "must be a number from 0.5 to 4".into())
}

/// Exit status for bad usage or input, as in `odradek`.
const BAD_INPUT: u8 = 2;
/// Exit status for a failure of the program or the machine.
const INTERNAL_ERROR: u8 = 3;

/// Runs the app with the arguments of this process.
pub fn main() -> ExitCode {
    let cli = Cli::parse();
    let result = match cli.command {
        Some(Command::Render { view, out, from, to, seconds, theme, size, scale, editor }) => {
            let theme = match theme {
                ThemeName::Dark => Theme::Dark,
                ThemeName::Light => Theme::Light,
            };
            let settings = Settings { theme, ..Settings::default() };
            let screen = Screen::new(size.0, size.1, scale);
            render(view, from.zip(to), seconds, &out, settings, screen, editor)
        }
        None => open(cli.view, cli.run),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err((status, message)) => {
            eprintln!("odradek-visualizer: {message}");
            ExitCode::from(status)
        }
    }
}

fn open(view: ViewArguments, scenario: Option<String>) -> Result<(), (u8, String)> {
    let create_app = move |settings| {
        let mut app = view.app(settings);
        match (&view.trace, &view.beside) {
            (Some(first), Some(second)) => app.open_both(first, second),
            (Some(path), None) => app.open(path),
            (None, _) => scenario.iter().for_each(|scenario| app.watch(scenario)),
        }
        app
    };
    crate::window::run(create_app).map_err(|message| (INTERNAL_ERROR, message))
}

fn render(
    view: ViewArguments,
    range: Option<(At, At)>,
    seconds: u32,
    out: &std::path::Path,
    settings: Settings,
    mut screen: Screen,
    has_editor: bool,
) -> Result<(), (u8, String)> {
    let is_gif = out.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("gif"));
    check_replaceable(out, is_gif)?;
    let fail = |error: String| (BAD_INPUT, format!("{}: {error}", out.display()));
    if let Some(folder) = view.trace.as_ref().filter(|path| !is_gif && visualizer_ui::app::has_results(path)) {
        let mut app = view.app(settings);
        app.show_results(folder).map_err(|message| (BAD_INPUT, message))?;
        return headless::save(&screen.draw(&mut app), out).map_err(|error| fail(error.to_string()));
    }
    let read = |path: &PathBuf| {
        let loaded = load(&visualizer_ui::app::trace_in(path)).wait();
        loaded.map(|loaded| loaded.model).map_err(|error| (BAD_INPUT, error.to_string()))
    };
    let model = view.trace.as_ref().map_or_else(|| Ok(Model::example()), read)?;
    let second = view.beside.as_ref().map(read).transpose()?;
    let resolve = |at: At| model.resolve(at).ok_or_else(|| (BAD_INPUT, format!("the trace has no {at}")));
    view.at.map(resolve).transpose()?;
    let range = range.map(|(from, to)| resolve_range(&model, from, to)).transpose()?;
    if is_gif && range.is_none() {
        return Err((BAD_INPUT, "a GIF needs --from and --to: the time that it plays".to_owned()));
    }
    // Watch has no panel for the figures of a selected time.
    let preset = if range.is_some() && !is_gif { Preset::Triage } else { settings.preset };
    let mut app = view.app(Settings { preset, ..settings });
    app.show(model, None);
    view.trace.iter().for_each(|path| app.set_trace_path(&visualizer_ui::app::trace_in(path)));
    if let Some(second) = second {
        app.show_beside(second, view.beside.as_deref().map(visualizer_ui::app::trace_in));
    }
    if has_editor {
        app.run(AppCommand::Edit);
    }
    match range {
        Some((from, to)) if is_gif => {
            let film = Film { from, to, seconds };
            let progress = |frame, all| eprint!("\rframe {frame} of {all}{}", if frame == all { "\n" } else { "" });
            film::save(&mut app, &mut screen, film, out, progress).map_err(|error| fail(error.to_string()))
        }
        range => {
            app.run(AppCommand::Select(range));
            headless::save(&screen.draw(&mut app), out).map_err(|error| fail(error.to_string()))
        }
    }
}

/// Refuses an existing file, unless it is empty or a picture in the format that `render` writes.
#[allow(clippy::disallowed_methods, clippy::disallowed_types)]
fn check_replaceable(out: &std::path::Path, is_gif: bool) -> Result<(), (u8, String)> {
    let (format, signature) = if is_gif { ("GIF", b"GIF8") } else { ("PNG", b"\x89PNG") };
    let mut start = [0; 4];
    let has_content = out.metadata().is_ok_and(|file| file.is_file() && file.len() > 0);
    if !has_content
        || std::fs::File::open(out).and_then(|mut it| it.read_exact(&mut start)).is_ok() && start == *signature
    {
        return Ok(());
    }
    Err((
        BAD_INPUT,
        format!("{} exists and is not a {format}; choose another --out, or delete the file", out.display()),
    ))
}

/// Resolves `--from` and `--to` to simulated times in ns.
fn resolve_range(model: &Model, from: At, to: At) -> Result<(u64, u64), (u8, String)> {
    let time = |at: At| match at {
        At::Time(time) => Some(time),
        at => model.resolve(at).map(|event| model.at(event)),
    };
    match (time(from), time(to)) {
        (Some(begin), Some(end)) if begin < end => Ok((begin, end)),
        (Some(_), Some(_)) => Err((BAD_INPUT, format!("--from must lie before --to, and {from} is not before {to}"))),
        (None, _) => Err((BAD_INPUT, format!("the trace has no {from}"))),
        (_, None) => Err((BAD_INPUT, format!("the trace has no {to}"))),
    }
}
