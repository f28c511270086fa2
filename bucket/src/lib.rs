//! An S3 server with one bucket in a folder, for development and tests. It checks signatures as S3 does, and lets pages of any
//! origin use signed URLs.
//!
//! Deliberately absent: TLS, addresses other than loopback, syncs to disk, encryption, quotas.

mod cors;

use std::{
    fs, io,
    net::{Ipv4Addr, SocketAddr},
    path::Path,
};

use hyper::{Method, Request, body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use s3s::{
    Body, HttpError, HttpResponse,
    auth::SimpleAuth,
    service::{S3Service, S3ServiceBuilder},
};
use s3s_fs::FileSystem;
use tokio::{net::TcpListener, task::JoinSet};

/// The bucket's name, and the subfolder that holds its objects. Keep it this short: `s3s-fs` names a file after the bucket and
/// the key, and the router's longest key then takes 253 of the 255 bytes that a file name may have.
pub const NAME: &str = "files";
pub const KEY_ID: &str = "development";

/// Further connections wait in the kernel's backlog.
const CONNECTIONS_MAX: usize = 512;

pub struct Server {
    listener: TcpListener,
    service: S3Service,
}

impl Server {
    /// Listens on 127.0.0.1; port 0 is any free one. Creates the folder if it is missing.
    pub async fn bind(folder: &Path, port: u16, secret: &str) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await?;
        fs::create_dir_all(folder.join(NAME))?;
        let files = FileSystem::new(folder).map_err(|error| io::Error::other(format!("{error:?}")))?;
        let mut service = S3ServiceBuilder::new(files);
        service.set_auth(SimpleAuth::from_single(KEY_ID, secret));
        Ok(Self { listener, service: service.build() })
    }

    pub fn address(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Serves until the listener fails. Dropping the future closes all connections.
    pub async fn serve(self) -> io::Error {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                Some(_) = connections.join_next() => {}
                accepted = self.listener.accept(), if connections.len() < CONNECTIONS_MAX => match accepted {
                    Ok((stream, _)) => {
                        let s3 = self.service.clone();
                        let service = service_fn(move |request| answer(s3.clone(), request));
                        connections.spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
                    }
                    Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => {}
                    Err(error) => return error,
                },
            }
        }
    }
}

async fn answer(s3: S3Service, request: Request<Incoming>) -> Result<HttpResponse, HttpError> {
    if request.method() == Method::OPTIONS {
        return Ok(cors::preflight(request.headers()));
    }
    s3.call(request.map(Body::from)).await.map(cors::readable)
}
