"""Tokens with which the app's users sign in."""

import secrets
import time
from collections.abc import Mapping
from typing import Any

import jwt
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from .ids import TeamId, UserId, team_text, user_text

_SECRET_BYTES_MIN = 32
_RSA_BITS_MIN = 2048

_PrivateKey = ec.EllipticCurvePrivateKey | ed25519.Ed25519PrivateKey | rsa.RSAPrivateKey


class TokenSigner:
    """Signs with a `secret` (HS256) or a `private_key` in PEM, whose type selects ES256, RS256 or EdDSA.

    `issuer`, `audience` and `kid` must match the routers' configuration. A claim that is `None` is left out.
    """

    def __init__(
        self,
        *,
        secret: str | bytes | None = None,
        private_key: str | bytes | None = None,
        kid: str | None = None,
        issuer: str | None = None,
        audience: str | None = "tertulia",
        lifetime_s: int = 3600,
    ) -> None:
        self._key: bytes | _PrivateKey
        if secret is not None and private_key is None:
            self._algorithm, self._key = "HS256", _checked_secret(_bytes(secret))
        elif private_key is not None and secret is None:
            self._algorithm, self._key = _load(_bytes(private_key))
        else:
            raise ValueError("pass either secret or private_key")
        self._headers = {} if kid is None else {"kid": kid}
        self._claims = {"iss": issuer, "aud": audience}
        self._lifetime_s = lifetime_s

    def sign(
        self,
        user: UserId,
        *,
        name: str | None = None,
        team: TeamId | None = None,
        sid: str | None = None,
        lifetime_s: int | None = None,
        claims: Mapping[str, Any] | None = None,
    ) -> str:
        """A token for the user.

        `name` is the display name. Tokens with the same `sid` are one session. `claims` adds claims, and replaces any
        but `sub`.
        """
        usual = {"name": name, "sid": sid, "team": None if team is None else team_text(team)}
        return self._sign({**usual, **(claims or {}), "sub": user_text(user)}, lifetime_s)

    def sign_visitor(self, conversation_id: str, *, lifetime_s: int | None = None) -> str:
        """A token for somebody without an account. It can only watch this room, which needs the setting `visitors`."""
        return self._sign({"tertulia_room": conversation_id}, lifetime_s)

    def _sign(self, claims: Mapping[str, Any], lifetime_s: int | None) -> str:
        now = int(time.time())
        expiry = now + (self._lifetime_s if lifetime_s is None else lifetime_s)
        payload = {**self._claims, "iat": now, "exp": expiry, "jti": secrets.token_urlsafe(12), **claims}
        present = {claim: value for claim, value in payload.items() if value is not None}
        return jwt.encode(present, self._key, self._algorithm, self._headers)


def _bytes(value: str | bytes) -> bytes:
    return value.encode() if isinstance(value, str) else value


def _checked_secret(secret: bytes) -> bytes:
    if b"-----BEGIN" in secret:
        raise ValueError("secret holds a PEM key: pass it as private_key")
    if len(secret) < _SECRET_BYTES_MIN:
        raise ValueError(f"secret needs at least {_SECRET_BYTES_MIN} bytes")
    return secret


def _load(pem: bytes) -> tuple[str, _PrivateKey]:
    try:
        key = load_pem_private_key(pem, password=None)
    except (ValueError, TypeError) as cause:
        raise ValueError("private_key must be the content of an unencrypted private key in PEM") from cause
    if isinstance(key, ec.EllipticCurvePrivateKey) and isinstance(key.curve, ec.SECP256R1):
        return "ES256", key
    if isinstance(key, rsa.RSAPrivateKey) and key.key_size >= _RSA_BITS_MIN:
        return "RS256", key
    if isinstance(key, ed25519.Ed25519PrivateKey):
        return "EdDSA", key
    raise ValueError(f"private_key must be P-256, Ed25519, or RSA of at least {_RSA_BITS_MIN} bits")
