"""Shows a message while it is written."""

import threading
import time
from collections.abc import Callable, Iterable

from . import _generated as schemas
from .errors import ConflictError, ForbiddenError, NotFoundError, TertuliaError, UnauthorizedError

_CONTENT_BYTES = 16 * 1024
_INTERVAL_S = 0.2
_KEEP_ALIVE_S = 5.0
# The stream of an iterator that hangs is left to expire.
_LONGEST_PAUSE_S = 120.0

Stream = schemas.StreamDelta


class StreamWriter:
    """Reads chunks on the caller's thread. Another thread calls `append(offset, text)` with what is new."""

    def __init__(self, append: Callable[[int, str], object]) -> None:
        self._append = append
        self._text, self._sent = "", 0
        self._read_at = self._sent_at = time.monotonic()
        self._has_failed = False
        self._done = threading.Event()
        self._refusal: TertuliaError | None = None

    def write(self, chunks: Iterable[str | None]) -> str:
        """Returns the whole text. Raises early if its message would be refused."""
        self._flush()
        sender = threading.Thread(target=self._keep_flushing, name="tertulia-stream", daemon=True)
        sender.start()
        try:
            for chunk in chunks:
                if self._refusal is not None:
                    raise self._refusal
                text = self._text + (chunk or "")
                if len(text.encode()) > _CONTENT_BYTES:
                    raise ValueError(f"a message can have at most {_CONTENT_BYTES} bytes")
                self._text, self._read_at = text, time.monotonic()
        finally:
            self._done.set()
            sender.join()
        return self._text

    def _keep_flushing(self) -> None:
        try:
            while not self._done.wait(_INTERVAL_S):
                now = time.monotonic()
                is_due = now - self._sent_at >= _KEEP_ALIVE_S and now - self._read_at < _LONGEST_PAUSE_S
                if is_due or (len(self._text) > self._sent and not self._has_failed):
                    self._flush()
        except TertuliaError as error:
            self._refusal = error

    def _flush(self) -> None:
        text, self._sent_at = self._text, time.monotonic()
        try:
            self._append(self._sent, text[self._sent :])
            self._sent, self._has_failed = len(text), False
        except ConflictError:
            # At offset 0 no text can be missing, so `if_last_message_no` has failed.
            if self._sent == 0:
                raise
            self._sent = 0
            self._flush()
        except (ForbiddenError, NotFoundError, UnauthorizedError):
            raise
        except TertuliaError:
            # The message can still be sent without its deltas.
            self._has_failed = True
