//! A proxy that puts Postgres some milliseconds away. It uses threads, because they sleep more exactly than Tokio's timers.

use std::{
    io::{self, Read as _, Write as _},
    net::{Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

/// It listens only once Postgres does, so that `scripts/up` finds the port free.
pub fn serve(listen: SocketAddr, postgres: SocketAddr, delay: Duration) -> io::Result<()> {
    while TcpStream::connect(postgres).is_err() {
        thread::sleep(Duration::from_millis(50));
    }
    for client in TcpListener::bind(listen)?.incoming() {
        let client = client?;
        thread::spawn(move || forward(&client, &TcpStream::connect(postgres)?, delay));
    }
    Ok(())
}

fn forward(mut client: &TcpStream, mut server: &TcpStream, delay: Duration) -> io::Result<()> {
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (answers, delayed) = mpsc::channel::<(Instant, Vec<u8>)>();
    thread::scope(|scope| {
        scope.spawn(move || {
            let _ended = io::copy(&mut client, &mut server);
            server.shutdown(Shutdown::Both)
        });
        scope.spawn(move || {
            for (due, bytes) in delayed {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                client.write_all(&bytes)?;
            }
            client.shutdown(Shutdown::Both)
        });
        let mut buffer = vec![0; 64 * 1024];
        while let Ok(count @ 1..) = server.read(&mut buffer)
            && answers.send((Instant::now() + delay, buffer[..count].to_vec())).is_ok()
        {}
        drop(answers);
    });
    Ok(())
}
