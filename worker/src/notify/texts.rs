//! A notification's title and body, by the device's language and the conversation's type. Pure.

use std::borrow::Borrow;

use tertulia_runtime::config::{Language, PushConfig, PushTemplates, fill_template};
use tertulia_wire::{
    MessageBody,
    client::is_blank,
    cluster::{ConversationHeading, DeviceOptions},
    markup::plain_text,
};

use super::languages::Languages;
use crate::push::body::preview;

/// Each key in English and in Spanish.
const BUILT_IN: [(&str, &str, &str); 15] = [
    ("title", "{sender}", "{sender}"),
    ("body", "{text}", "{text}"),
    ("group_title", "{group}", "{group}"),
    ("group_body", "{sender}: {text}", "{sender}: {text}"),
    ("subject_title", "{sender} · {title}", "{sender} · {title}"),
    ("subject_body", "{text}", "{text}"),
    ("hidden_title", "New message", "Mensaje nuevo"),
    ("hidden_body", "Open the app to read it", "Abre la app para leerlo"),
    ("message", "New message", "Mensaje nuevo"),
    ("photo", "📷 Photo", "📷 Foto"),
    ("video", "🎬 Video", "🎬 Vídeo"),
    ("audio", "🎤 Audio", "🎤 Audio"),
    ("file", "📎 {file}", "📎 {file}"),
    ("files", "📎 {count} files", "📎 {count} archivos"),
    ("test", "This is a test notification", "Esta es una notificación de prueba"),
];

pub struct Texts {
    templates: PushTemplates,
    /// The languages of the configured templates and of the built-in texts.
    languages: Languages,
    default_language: Option<Language>,
    removes_markup: bool,
}

/// The inputs for a notification's title and body.
#[derive(Clone, Copy)]
pub(super) struct Content<'a> {
    pub sender: Option<&'a str>,
    pub heading: &'a ConversationHeading,
    /// `None` if the user wants no previews.
    pub body: Option<&'a MessageBody>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Wording {
    pub title: String,
    pub body: String,
}

impl Texts {
    pub fn new(config: &PushConfig) -> Self {
        let languages = Languages::new(config.templates.keys().map(Borrow::borrow).chain(["en", "es"]));
        Self {
            templates: config.templates.clone(),
            languages,
            default_language: config.default_language.clone(),
            removes_markup: config.plain_text,
        }
    }

    /// Whether templates apply to the device. If not, it gets the sender's name and the text.
    pub(super) const fn apply_to(&self, device: &DeviceOptions) -> bool {
        device.language.is_some() || device.provider.is_some() || self.default_language.is_some()
    }

    pub(super) fn of_message(&self, device: &DeviceOptions, content: Content<'_>) -> Wording {
        let template = |key: &str| self.template(device, &content.heading.r#type, key);
        let is_plain = !self.apply_to(device);
        let group = content.heading.group.as_deref().filter(|_| !is_plain);
        let subject =
            content.heading.subject.get().map(|it| it.title.as_str()).filter(|it| !is_plain && !it.is_empty());
        let files = Vec::from_iter(content.body.into_iter().flat_map(MessageBody::main_attachments));
        let text = match (content.body, content.body.and_then(|body| self.text_of(body))) {
            (_, Some(text)) => text,
            // An answer's files may be the results of tools, whose names mean nothing to a reader.
            (Some(MessageBody { encrypted: None, answer: None, .. }), None) if !files.is_empty() => {
                let key = if is_plain { "file" } else { kind_of_file(&files[0].content_type, files.len()) };
                fill_template(template(key), &[("file", &files[0].name), ("count", &files.len().to_string())])
            }
            _ => template("message").to_owned(),
        };
        let (title, body) = match (content.body, group, subject) {
            (None, ..) => ("hidden_title", "hidden_body"),
            (Some(_), Some(_), _) => ("group_title", "group_body"),
            (Some(_), None, Some(_)) => ("subject_title", "subject_body"),
            (Some(_), None, None) => ("title", "body"),
        };
        let sender = content.sender.filter(|name| !is_blank(name));
        let values = [
            ("sender", sender.unwrap_or("")),
            ("group", group.unwrap_or("")),
            ("title", subject.unwrap_or("")),
            ("text", text.as_str()),
        ];
        // Use the fallback text if the template needs a value that is empty.
        let filled = |key: &str, instead: &str| {
            let template = template(key);
            let lacks = |&(name, value): &(&str, &str)| value.is_empty() && template.contains(&format!("{{{name}}}"));
            if values.iter().any(lacks) { preview(instead) } else { preview(&fill_template(template, &values)) }
        };
        let other_title = subject.filter(|_| content.body.is_some()).unwrap_or_else(|| template("message"));
        Wording { title: filled(title, other_title), body: filled(body, &text) }
    }

    /// The message's text for display, or else the title of its link preview.
    fn text_of(&self, body: &MessageBody) -> Option<String> {
        let text = body.shown_text();
        let text = text.map(|it| if self.removes_markup { plain_text(it) } else { it.to_owned() });
        let text = text.filter(|it| !is_blank(it));
        text.as_deref().or_else(|| body.link.as_ref().map(|link| link.title.as_str())).map(preview)
    }

    pub(super) fn of_test(&self, device: &DeviceOptions) -> Wording {
        let [title, body] = ["message", "test"].map(|key| preview(self.template(device, "", key)));
        Wording { title, body }
    }

    /// Looks up a template in the device's language, then the default language, then English.
    fn template(&self, device: &DeviceOptions, r#type: &str, key: &str) -> &str {
        let default: Option<&str> = self.default_language.as_ref().map(Borrow::borrow);
        let languages = [device.language.as_deref(), default, Some("en")].into_iter();
        let mut tags = languages.flatten().flat_map(|tag| self.languages.matching(tag));
        let configured = |tag: &str| {
            let by_type = self.templates.get(tag).filter(|_| self.apply_to(device))?;
            [r#type, "default"].into_iter().find_map(|it| by_type.get(it)?.get(key))
        };
        tags.find_map(|tag| configured(tag).or_else(|| built_in(tag, key))).unwrap_or_default()
    }
}

fn built_in(language: &str, key: &str) -> Option<&'static str> {
    let (_, english, spanish) = BUILT_IN.into_iter().find(|(known, ..)| *known == key)?;
    match language {
        "en" => Some(english),
        "es" => Some(spanish),
        _ => None,
    }
}

fn kind_of_file(content_type: &str, count: usize) -> &'static str {
    match content_type.to_ascii_lowercase().split('/').next() {
        _ if count > 1 => "files",
        Some("image") => "photo",
        Some("video") => "video",
        Some("audio") => "audio",
        _ => "file",
    }
}

#[cfg(test)]
mod tests;
