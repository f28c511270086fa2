//! Takes over the terminal, and restores it on exit.

use std::{
    io::{self, BufWriter, Stdout, Write as _, stdout},
    panic,
    process::exit,
};

use ratatui::{
    Frame, Terminal,
    backend::CrosstermBackend,
    crossterm::{
        cursor::Show,
        event::{DisableBracketedPaste, DisableFocusChange, EnableBracketedPaste, EnableFocusChange},
        execute, queue,
        terminal::{
            BeginSynchronizedUpdate, EndSynchronizedUpdate, EnterAlternateScreen, LeaveAlternateScreen,
            disable_raw_mode, enable_raw_mode,
        },
    },
};

/// The size of the output buffer, so that a frame is written in one piece.
const FRAME_BYTES: usize = 64 * 1024;
/// Rust's exit code for a panic.
const PANICKED: i32 = 101;

/// The terminal in full-screen mode. Dropping this restores it.
#[derive(Debug)]
pub struct Screen(Terminal<CrosstermBackend<BufWriter<Stdout>>>);

impl Screen {
    pub fn enter() -> io::Result<Self> {
        enable_raw_mode()?;
        let entered = execute!(stdout(), EnterAlternateScreen, EnableBracketedPaste, EnableFocusChange);
        let terminal = Terminal::new(CrosstermBackend::new(BufWriter::with_capacity(FRAME_BYTES, stdout())));
        // From here on, every error path restores the terminal.
        let screen = Self(terminal.inspect_err(|_| leave())?);
        entered?;
        // On a panic in any thread, restore the terminal so that the message is visible. Then exit, because the other
        // threads would hang.
        let report = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            leave();
            report(info);
            exit(PANICKED);
        }));
        Ok(screen)
    }

    pub fn size(&self) -> io::Result<(u16, u16)> {
        let size = self.0.size()?;
        Ok((size.width, size.height))
    }

    /// Writes the differences from the last frame, as one synchronised update.
    pub fn draw(&mut self, draw: impl FnOnce(&mut Frame<'_>)) -> io::Result<()> {
        queue!(self.0.backend_mut(), BeginSynchronizedUpdate)?;
        self.0.draw(draw)?;
        execute!(self.0.backend_mut(), EndSynchronizedUpdate)
    }

    /// Clears the screen, so that the next draw writes everything.
    pub fn clear(&mut self) -> io::Result<()> {
        self.0.clear()
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        leave();
        drop(panic::take_hook());
    }
}

/// Restores the terminal. Errors are ignored, because the terminal may be gone.
fn leave() {
    let _ = execute!(
        stdout(),
        EndSynchronizedUpdate,
        DisableFocusChange,
        DisableBracketedPaste,
        LeaveAlternateScreen,
        Show
    );
    let _ = disable_raw_mode();
    let _ = stdout().flush();
}
