"""The back end of an app in which people may chat only after a match."""

import smtplib
import sqlite3
from contextlib import closing, suppress
from email.message import EmailMessage
from os import environ
from typing import Any

import tertulia_backend as tertulia
from flask import Flask, abort, request
from flask_jwt_extended import JWTManager, get_jwt, get_jwt_identity, verify_jwt_in_request

app = Flask(__name__)
app.config["JWT_SECRET_KEY"] = environ["JWT_SECRET_KEY"]
JWTManager(app)

chat = tertulia.Tertulia(environ["TERTULIA_URL"], environ["TERTULIA_API_KEY"])
tokens = tertulia.TokenSigner(private_key=environ["TERTULIA_PRIVATE_KEY"], issuer=environ["TERTULIA_ISSUER"])
webhooks = tertulia.WebhookVerifier(environ["TERTULIA_WEBHOOK_SECRET"])


def sql(statement: str, *values: object) -> list[Any]:
    with closing(sqlite3.connect(environ["DATABASE"], timeout=30)) as database, database:
        return database.execute(statement, values).fetchall()


sql("CREATE TABLE IF NOT EXISTS person (id TEXT PRIMARY KEY, email)")
sql("CREATE TABLE IF NOT EXISTS likes (id INTEGER PRIMARY KEY AUTOINCREMENT, who, whom, UNIQUE (who, whom))")
sql("CREATE TABLE IF NOT EXISTS message (id PRIMARY KEY, conversation, seq, content)")
sql("CREATE TABLE IF NOT EXISTS progress (name PRIMARY KEY, value)")


def me() -> str:
    verify_jwt_in_request()
    return str(get_jwt_identity())


def match_id(one: str, other: str) -> int | None:
    likes = sql("SELECT id FROM likes WHERE (who, whom) IN (VALUES (?, ?), (?, ?))", one, other, other, one)
    return max(likes)[0] if len(likes) == 2 else None


@app.post("/chat/token")
def chat_token() -> dict[str, str]:
    sql("REPLACE INTO person VALUES (?, ?)", me(), get_jwt()["email"])
    chat.update_user(me(), name=get_jwt()["name"])
    return {"token": tokens.sign(me())}


@app.put("/likes/<other>")
def like(other: str) -> dict[str, str]:
    sql("INSERT OR IGNORE INTO likes (who, whom) VALUES (?, ?)", me(), other)
    if not (match := match_id(me(), other)):
        return {}
    direct = chat.open_direct(me(), other, settings={"type": "match", "closed": False})["conversation_id"]
    chat.send("You matched!", conversation_id=direct, temp_id=f"match-{match}")
    return {"conversation_id": direct}


@app.delete("/likes/<other>")
def unlike(other: str) -> tuple[str, int]:
    if match_id(me(), other):
        chat.open_direct(me(), other, settings={"closed": True, "closed_reason": "This match has ended."})
    sql("DELETE FROM likes WHERE who = ? AND whom = ?", me(), other)
    return "", 204


@app.put("/events/<int:event>/attendance")
def attend(event: int) -> dict[str, str]:
    guest, settings = me(), {"type": "event", "history": "all", "app_owned": True}
    created = chat.create_group(f"Event {event}", settings=settings, temp_id=f"event-{event}")
    with suppress(tertulia.NoChangeError):
        chat.add_members(created["conversation_id"], [guest])
    return {"conversation_id": created["conversation_id"]}


@app.post("/tertulia")
def webhook() -> tuple[str, int]:
    try:
        event = webhooks.verify(request.get_data(), request.headers)
    except tertulia.InvalidWebhookError:
        abort(401)
    if event.type == "message.unread" and not sql("SELECT 1 FROM progress WHERE name = ?", event.id):
        for (address,) in sql("SELECT email FROM person WHERE id = ?", event.data["user_id"]):
            mail = EmailMessage()
            mail["From"], mail["To"], mail["Subject"] = "chat@app.example", address, "You have unread messages"
            with smtplib.SMTP(environ["SMTP_SERVER"], timeout=5) as server:
                server.send_message(mail)
        sql("REPLACE INTO progress VALUES (?, 'mailed')", event.id)
    return "", 204


@app.cli.command()
def copy() -> None:
    """Keeps the table `message` equal to the cluster."""
    [(cursor,)] = sql("SELECT max(value) FROM progress WHERE name = 'feed'")
    for record in chat.feed(cursor, save=lambda cursor: sql("REPLACE INTO progress VALUES ('feed', ?)", cursor)):
        match record["type"], record.get("data", {}):
            case "message.created", it:
                row = it["id"], it["conversation_id"], it["seq"], it.get("content")
                sql("REPLACE INTO message VALUES (?, ?, ?, ?)", *row)
            case "message.edited" | "message.deleted" | "message.expired", it:
                sql("UPDATE message SET content = ? WHERE id = ?", it.get("content"), it["message_id"])
            case "conversation.trimmed" | "conversation.deleted", it:
                last = it.get("floor_seq") or it["seq"]
                sql("DELETE FROM message WHERE conversation = ? AND seq <= ?", it["conversation_id"], last)
            case "reset", _:
                sql("DELETE FROM message")
