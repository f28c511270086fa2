-- These triggers are on the store's tables, so they outlive an erasure of the keys.

-- The names and keys of files whose message is never encrypted.
CREATE TRIGGER IF NOT EXISTS encryption_unsent AFTER DELETE ON outbox WHEN NOT OLD.sealed BEGIN
    DELETE FROM encryption_files WHERE instr(OLD.command, name);
END;

-- Inbound sessions stay: the other user may go on with one when the pair meets again.
CREATE TRIGGER IF NOT EXISTS encryption_deleted AFTER UPDATE OF deleted_seq ON conversations
WHEN NEW.deleted_seq > OLD.deleted_seq AND NEW.last_seq <= NEW.deleted_seq BEGIN
    UPDATE encryption_outbound SET pickle = NULL WHERE conversation_id = NEW.conversation_id AND pickle IS NOT NULL;
    DELETE FROM encryption_missing WHERE conversation_id = NEW.conversation_id;
    DELETE FROM encryption_own_additions WHERE conversation_id = NEW.conversation_id;
    DELETE FROM encryption_members WHERE conversation_id = NEW.conversation_id;
    DELETE FROM encryption_groups WHERE conversation_id = NEW.conversation_id;
END;
