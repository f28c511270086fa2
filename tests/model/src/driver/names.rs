//! The real ids of one world.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tertulia_shard_map::{ConversationId, DirectPair, UserId};
use tertulia_wire::teams::team_record;

use crate::{
    canary::{Canary, World},
    model::Model,
    steps::{Chat, No, PEOPLE, TEAMS, Team, User},
};

pub struct Names {
    pub world: World,
    users: BTreeMap<User, Name>,
    /// The ids of the events, sanctions and removals that steps have made.
    pub ids: BTreeMap<No, Value>,
    pub seqs: BTreeMap<No, Value>,
    pub reports: BTreeMap<No, Value>,
    pub attachments: BTreeMap<No, Value>,
}

struct Name {
    id: UserId,
    text: String,
    pseudonym: String,
}

impl Names {
    pub fn new(world: World) -> Self {
        let name = |user, salt: u32| {
            let text = match user {
                User::App => UserId::from_u128(0).to_string(),
                User::Ana => UserId::from_u128(u128::from(world + 1) << 64).to_string(),
                _ => format!("{}-{salt}@example.org", Canary::Id(user).text(world)),
            };
            let id = UserId::of_text(&text).expect("a valid id");
            let pseudonym = if user <= User::Ana { text.clone() } else { format!("tertulia:{id}") };
            (user, Name { id, text, pseudonym })
        };
        // The order of ids decides between members of equal seniority, so it is the same in all worlds.
        let users = (0..u32::MAX)
            .map(|salt| PEOPLE.into_iter().chain([User::App]).map(|user| name(user, salt)).collect::<BTreeMap<_, _>>())
            .find(|users| users.values().is_sorted_by_key(|it| it.id))
            .expect("one salt in 24 fits");
        Self { world, users, ids: [].into(), seqs: [].into(), reports: [].into(), attachments: [].into() }
    }

    pub fn text(&self, no: No) -> String {
        Canary::Text(no).text(self.world)
    }

    pub fn temp_id(&self, no: No) -> String {
        format!("{}-{no}", self.world)
    }

    pub fn team(&self, team: Team) -> String {
        format!("{team:?} {}", self.world)
    }

    pub fn team_of(&self, id: &Value) -> Option<Team> {
        TEAMS.into_iter().find(|team| *id == self.team(*team))
    }

    /// The id in the user's tokens.
    pub fn subject(&self, user: User) -> &str {
        &self.users[&user].text
    }

    /// The id that the server shows.
    pub fn user(&self, model: &Model, user: User) -> &str {
        if model.accounts[&user].is_erased { &self.users[&user].pseudonym } else { self.subject(user) }
    }

    pub fn chat(&self, chat: Chat) -> ConversationId {
        match chat {
            Chat::Direct(one, other) | Chat::Keyed(one, other, _) => {
                DirectPair::new(self.users[&one].id, self.users[&other].id).id(chat.key().as_deref())
            }
            Chat::Group(no) => ConversationId::from_u128(u128::from(self.world + 1) << 64 | u128::from(no)),
        }
    }

    pub fn user_of(&self, model: &Model, id: &Value) -> Option<User> {
        self.users.keys().copied().find(|user| id == self.user(model, *user) || id == self.subject(*user))
    }

    pub fn chat_of(&self, model: &Model, id: &Value) -> Option<Chat> {
        model.chats.keys().copied().find(|chat| json!(self.chat(*chat)) == *id)
    }

    pub fn step_of(&self, id: &Value) -> Option<No> {
        self.ids.iter().find(|(_, known)| *known == id).map(|(no, _)| *no)
    }

    pub fn learn_event(&mut self, no: No, event: &Value) {
        self.ids.insert(no, event["id"].clone());
        self.seqs.insert(no, event["seq"].clone());
    }

    /// Of the world's users, teams and conversations.
    pub fn all_ids(&self, model: &Model) -> impl Iterator<Item = String> {
        let users = PEOPLE.iter().flat_map(|user| [self.users[user].text.clone(), self.users[user].pseudonym.clone()]);
        let teams = TEAMS.map(|team| team_record(&self.team(team)).to_string());
        users.chain(teams).chain(model.chats.keys().map(|chat| self.chat(*chat).to_string()))
    }
}
