"""The implementation of `Tertulia.answer`. It makes the same decisions as backend/node/src/answers."""
