//! Reads the examples in `rows/`, one file for each surface.
//!
//! A file begins with its section of the page, up to a line `---`. Each further line is a row. Fields at its end may be left out:
//!
//! ```text
//! OPERATION | JSON BODY | CASE | OPTIONS
//! ```
//!
//! An operation is a command's type, a method with its route and any query, or a variant of `Call`. It may have several
//! rows, which their cases tell apart. `{name}` stands for one of the [`fixtures`](super::fixtures).
//!
//! | option | meaning |
//! |---|---|
//! | `{a}=b` | puts `b` in the place of the route's parameter `{a}` |
//! | `direct` | the conversation is a direct one with `{peer}`, and not the group |
//! | `of_member` | the fixtures belong to the member, whoever calls |
//! | `given=NAME` | makes a fixture that the request does not name |
//! | `shows=TEXT` | the protected content of the response, if it is not a message's text |
//! | `finds=TEXT` | the same for what is no secret within a team, such as a profile |
//! | `teams` | all callers are in the cluster with teams |
//! | `scopes=A,B` | the route needs the scope A, and the example's field also B |
//! | `at_best=CODE` | this cluster cannot carry it out, and an admitted caller gets this refusal |

use std::{fs, path::PathBuf};

use super::callers::Caller;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Surface {
    Commands,
    UserRoutes,
    AppRoutes,
    ClientPort,
    RouterAdmin,
    WorkerAdmin,
    Console,
    Calls,
}

pub struct Table {
    pub surface: Surface,
    /// Markdown, with a heading.
    pub introduction: String,
    pub rows: Vec<Row>,
}

#[derive(Debug, Default)]
pub struct Row {
    /// As the code names it.
    pub operation: String,
    /// The same with its query, and with the parameters that the options replace.
    pub request: String,
    pub body: String,
    pub case: String,
    pub is_direct: bool,
    pub is_of_member: bool,
    pub given: Option<String>,
    pub shows: Option<String>,
    /// Users outside the conversation may see what it `shows`.
    pub is_public: bool,
    pub needs_teams: bool,
    pub scopes: Option<String>,
    pub at_best: Option<String>,
}

impl Surface {
    pub const ALL: [Self; 8] = [
        Self::Commands,
        Self::UserRoutes,
        Self::AppRoutes,
        Self::ClientPort,
        Self::RouterAdmin,
        Self::WorkerAdmin,
        Self::Console,
        Self::Calls,
    ];

    /// From the root of the repository.
    pub fn file(self) -> String {
        let name = match self {
            Self::Commands => "commands",
            Self::UserRoutes => "user_routes",
            Self::AppRoutes => "app_routes",
            Self::ClientPort => "client_port",
            Self::RouterAdmin => "router_admin",
            Self::WorkerAdmin => "worker_admin",
            Self::Console => "console",
            Self::Calls => "calls",
        };
        format!("tests/cluster/tests/safety/access/rows/{name}.txt")
    }

    /// Those whose kind of credential can be presented here.
    pub fn callers(self) -> Vec<Caller> {
        let bearers = [&[Caller::Nobody][..], &Caller::USERS, &Caller::STAFF, &Caller::KEYS, &[Caller::OperatorToken]];
        match self {
            Self::Commands | Self::RouterAdmin | Self::WorkerAdmin | Self::Console => bearers.concat(),
            Self::UserRoutes | Self::AppRoutes | Self::ClientPort => {
                [bearers.concat(), vec![Caller::Router, Caller::Worker]].concat()
            }
            Self::Calls => Caller::CERTIFICATES.to_vec(),
        }
    }
}

impl Table {
    pub fn read(surface: Surface) -> Self {
        let text = fs::read_to_string(root().join(surface.file())).unwrap();
        let (introduction, rows) = text.split_once("\n---\n").expect("a line `---` before the rows");
        let rows = rows.lines().filter(|line| !line.is_empty()).map(Row::parse).collect();
        Self { surface, introduction: introduction.to_owned(), rows }
    }
}

impl Row {
    pub fn parse(line: &str) -> Self {
        let mut fields = line.splitn(4, '|').map(|field| field.trim().to_owned());
        let [request, body, case, options] = [(); 4].map(|()| fields.next().unwrap_or_default());
        let operation = request.split('?').next().unwrap().to_owned();
        let mut row = Self { operation, request, body, case, ..Self::default() };
        for option in options.split_whitespace() {
            match option.split_once('=') {
                None if option == "direct" => row.is_direct = true,
                None if option == "of_member" => row.is_of_member = true,
                None if option == "teams" => row.needs_teams = true,
                Some(("finds", text)) => (row.shows, row.is_public) = (Some(text.to_owned()), true),
                Some(("scopes", list)) => row.scopes = Some(list.to_owned()),
                Some(("given", name)) => row.given = Some(name.to_owned()),
                Some(("shows", text)) => row.shows = Some(text.to_owned()),
                Some(("at_best", code)) => row.at_best = Some(code.to_owned()),
                Some((parameter, value)) if parameter.starts_with('{') && row.request.contains(parameter) => {
                    row.request = row.request.replace(parameter, value);
                }
                _ => panic!("`{option}` is no option of this row: {line}"),
            }
        }
        row
    }

    pub fn names(&self, fixture: &str) -> bool {
        [&self.request, &self.body].iter().any(|text| text.contains(&format!("{{{fixture}}}")))
    }

    pub fn title(&self) -> String {
        let Self { operation, case, .. } = self;
        let title = if case.is_empty() { format!("`{operation}`") } else { format!("`{operation}`, {case}") };
        match self.field_scope() {
            Some(scope) => format!("{title} (also `{scope}`)"),
            None => title,
        }
    }

    pub fn field_scope(&self) -> Option<&str> {
        self.scopes.as_ref()?.rsplit(',').next()
    }
}

pub fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}
