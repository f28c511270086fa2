"""A user's sanctions, as the API returns them."""

from . import _generated as schemas

Sanction = schemas.ListedSanction
SanctionKind = schemas.SanctionKind
