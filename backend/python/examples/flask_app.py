"""The chat side of a Flask back end whose users sign in with Flask-JWT-Extended. Tertulia does the rest.

Its API key needs the scopes `conversations:write`, `messages:write` and `ownership:write`.
"""

from os import environ

from flask import Flask, abort, request
from flask_jwt_extended import JWTManager, get_jwt_identity, jwt_required

import tertulia_backend as tertulia

app = Flask(__name__)
app.config["JWT_SECRET_KEY"] = environ["JWT_SECRET_KEY"]
JWTManager(app)

chat = tertulia.Tertulia(environ["TERTULIA_URL"], environ["TERTULIA_API_KEY"])
tokens = tertulia.TokenSigner(private_key=environ["TERTULIA_PRIVATE_KEY"], issuer=environ["TERTULIA_ISSUER"])
webhooks = tertulia.WebhookVerifier(environ["TERTULIA_WEBHOOK_SECRET"].split())


@app.post("/chat/token")
@jwt_required()
def chat_token() -> dict[str, str]:
    return {"token": tokens.sign(get_jwt_identity())}


@app.post("/walks/<int:walk_id>/chat")
@jwt_required()
def open_walk_chat(walk_id: int) -> dict[str, str]:
    """Gives a walk its group. The temp_ids make a repeated request harmless."""
    walk = request.get_json()
    walkers = [get_jwt_identity(), *walk["guests"]]
    created = chat.create_group(walk["name"], walkers, settings={"app_owned": True}, temp_id=f"walk-{walk_id}")
    chat.send("Say when you arrive!", conversation_id=created["conversation_id"], temp_id="opening")
    return {"conversation_id": created["conversation_id"]}


@app.post("/tertulia")
def webhook() -> tuple[str, int]:
    """A webhook can arrive twice. Each reply has a fixed temp_id, so it is sent once."""
    try:
        event = webhooks.verify(request.get_data(), request.headers)
    except tertulia.InvalidWebhookError:
        abort(401)
    if event.type == "user.first_seen":
        chat.send("Welcome! Write here if you need help.", to=event.data["user_id"], temp_id="welcome")
    elif event.type == "message.created":
        sender = event.data["sender_id"]
        if sender != tertulia.APP and event.data["conversation_id"] == tertulia.direct_conversation_id(sender):
            chat.send("Thanks, we will answer soon.", to=sender, reply_to=event.data["id"], temp_id=event.data["id"])
    return "", 204


@app.errorhandler(tertulia.TertuliaError)
def chat_failed(error: tertulia.TertuliaError) -> tuple[dict[str, str], int]:
    return {"error": error.code}, 503 if error.retryable else 400
