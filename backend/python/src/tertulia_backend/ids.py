"""User ids, the ids derived from them, and how ids are written in a path."""

import hashlib
import re
from urllib.parse import quote
from uuid import UUID

UserId = str | int | UUID
"""The app's own id of a user. `42` and `"42"` are the same user; responses always have the text."""

TeamId = str | int | UUID
"""The app's own id of a team. Responses always have the text."""

APP = "0" * 26
"""The `sender_id` of what the app itself does."""

_ID_BYTES = 128
_ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ"
_TOP_BIT = 1 << 127
_OWN_ULID = re.compile(f"[0-3][{_ALPHABET}]{{25}}", re.IGNORECASE | re.ASCII)
_STAND_IN = re.compile(f"tertulia:((?i:[4-7][{_ALPHABET}]{{25}}))", re.ASCII)
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")
_WORD = re.compile("[0-9A-Za-z]+")
# HTTP libraries and proxies resolve dots even if they are escaped, and `members/remove` is another route.
_NO_SEGMENTS = (".", "..", "remove")


def user_text(user: UserId) -> str:
    """The id as it is sent. Refuses what `str` would turn into somebody's id by accident, such as `None`."""
    return _id_text(user, "a user id")


def team_text(team: object) -> str:
    return _id_text(team, "a team")


def _id_text(value: object, what: str) -> str:
    if isinstance(value, bool) or not isinstance(value, str | int | UUID):
        raise TypeError(f"{what} must be a str, an int or a UUID, not {type(value).__name__}")
    text = value if isinstance(value, str) else str(int(value) if isinstance(value, int) else value)
    if not 1 <= len(text.encode()) <= _ID_BYTES or _CONTROL.search(text):
        raise ValueError(f"{what} must have 1 to {_ID_BYTES} bytes and no control characters")
    return text


def internal_user_id(user: UserId) -> str:
    """The ULID under which the cluster stores and logs this user."""
    return _to_ulid(_user_number(user))


def direct_conversation_id(user: UserId, other: UserId = APP) -> str:
    """The id of the conversation between two users, or between a user and the app."""
    pair = b"".join(number.to_bytes(16, "big") for number in sorted(map(_user_number, (user, other))))
    return _to_ulid(_derive(b"tertulia/direct/v1" + pair))


def user_segment(user: UserId) -> str:
    """A user id as one segment of a path."""
    text = user_text(user)
    return f"tertulia:{internal_user_id(text)}" if text in _NO_SEGMENTS else quote(text, safe="")


def team_segment(team: TeamId) -> str:
    if (text := team_text(team)) in (".", ".."):
        raise ValueError(f"the team {text!r} cannot be written in a URL's path")
    return quote(text, safe="")


def segment(value: str | int) -> str:
    """Any other id, or a number, as one segment of a path."""
    if value is None or not _WORD.fullmatch(str(value)):
        raise ValueError(f"{value!r} is not a valid Tertulia id")
    return str(value)


def _user_number(user: UserId) -> int:
    text = user_text(user)
    if stand_in := _STAND_IN.fullmatch(text):
        return _from_ulid(stand_in[1])
    return _from_ulid(text) if _OWN_ULID.fullmatch(text) else _derive(b"tertulia/user/v1" + text.encode())


def _derive(data: bytes) -> int:
    return int.from_bytes(hashlib.sha256(data).digest()[:16], "big") | _TOP_BIT


def _from_ulid(text: str) -> int:
    return sum(_ALPHABET.index(digit) << 5 * place for place, digit in enumerate(reversed(text.upper())))


def _to_ulid(number: int) -> str:
    return "".join(_ALPHABET[number >> shift & 31] for shift in range(125, -1, -5))
