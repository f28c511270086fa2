//! The atomic steps of a job. In each script, commands that a full Redis refuses come before commands that remove data.
//!
//! A job is a hash with `payload`, `attempts`, `first_ms` (its first offer), `entry` (while it is in the stream),
//! `dead` (while it is a dead letter), `revived` (once an operator has retried it), `error` and `last_ms` (its last
//! failure), and one field for each finished part.

/// Queues new jobs. Returns for each job 0 (pending), 1 (finished) or 2 (a dead letter).
///
/// KEYS: stream, later, open, then each job's key and final key. ARGV: job TTL (ms), each job's id and payload, final
/// key TTL (ms).
///
/// Offering a finished job renews its final key, because a webhook is offered to all receivers for as long as one of
/// them is down.
///
/// A known job that is in neither the stream nor the retries was lost, and is queued again. A hash without a payload
/// means that Redis lost a running job whose worker then recorded a finished part. That job is queued as new, and keeps
/// the part.
pub(crate) const OFFER: &str = "
local stream, later, open = KEYS[1], KEYS[2], KEYS[3]
local time = redis.call('TIME')
local now = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000))
local answer = {}
for i = 1, (#KEYS - 3) / 2 do
    local job, final, id = KEYS[2 * i + 2], KEYS[2 * i + 3], ARGV[2 * i]
    if redis.call('EXISTS', final) == 1 then
        answer[i] = 1
    elseif redis.call('HGET', job, 'dead') then
        answer[i] = 2
    else
        if redis.call('HEXISTS', job, 'payload') == 0 then
            redis.call('HSET', job, 'payload', ARGV[2 * i + 1], 'attempts', 0, 'first_ms', now)
            redis.call('ZADD', open, now, id)
        end
        local entry = redis.call('HGET', job, 'entry')
        local is_there = entry and #redis.call('XRANGE', stream, entry, entry) > 0 or redis.call('ZSCORE', later, id)
        if not is_there then
            redis.call('HSET', job, 'entry', redis.call('XADD', stream, '*', 'id', id))
        end
        redis.call('PEXPIRE', job, ARGV[1])
        answer[i] = 0
    end
end
-- Last, because a full Redis refuses nothing after a script's first write.
for i = 1, #answer do
    if answer[i] == 1 then redis.call('PEXPIRE', KEYS[2 * i + 3], ARGV[#ARGV]) end
end
return answer
";

/// Moves due retries to the stream, claims abandoned jobs, then takes new ones. Returns the next claim cursor and, for
/// each job: entry, id, attempts including this one, time of the first offer, whether it was revived, payload.
///
/// KEYS: stream, later, open. ARGV: group, consumer, count, claim timeout (ms), claim cursor, job key prefix, job TTL
/// (ms).
///
/// An attempt is counted when it begins, so that a job that crashes its worker also runs out of attempts. While Redis
/// is full, attempts are not counted.
pub(crate) const TAKE: &str = "
local stream, later, open = KEYS[1], KEYS[2], KEYS[3]
local group, consumer, count = ARGV[1], ARGV[2], tonumber(ARGV[3])
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
for _, id in ipairs(redis.call('ZRANGEBYSCORE', later, '-inf', string.format('%.0f', now), 'LIMIT', 0, count)) do
    if redis.call('EXISTS', ARGV[6] .. id) == 1 then
        local added = redis.pcall('XADD', stream, '*', 'id', id)
        if type(added) == 'table' and added.err then break end
        redis.call('HSET', ARGV[6] .. id, 'entry', added)
    end
    redis.call('ZREM', later, id)
end
local claimed = redis.pcall('XAUTOCLAIM', stream, group, consumer, ARGV[4], ARGV[5], 'COUNT', count)
if claimed.err then
    redis.call('XGROUP', 'CREATE', stream, group, '0', 'MKSTREAM')
    claimed = {'0-0', {}}
end
local entries = claimed[2]
if #entries < count then
    local new = redis.call('XREADGROUP', 'GROUP', group, consumer, 'COUNT', count - #entries, 'STREAMS', stream, '>')
    if new then
        for _, entry in ipairs(new[1][2]) do entries[#entries + 1] = entry end
    end
end
local taken = {}
for _, entry in ipairs(entries) do
    local id = entry[2] and entry[2][2]
    local job = id and (ARGV[6] .. id)
    local known = job and redis.call('HMGET', job, 'payload', 'attempts', 'revived', 'entry', 'first_ms')
    if known and known[1] and known[4] == entry[1] then
        local attempts = redis.pcall('HINCRBY', job, 'attempts', 1)
        if type(attempts) == 'table' then attempts = tonumber(known[2]) end
        redis.call('PEXPIRE', job, ARGV[7])
        taken[#taken + 1] = {entry[1], id, attempts, tonumber(known[5]), known[3] and 1 or 0, known[1]}
    else
        redis.call('XACK', stream, group, entry[1])
        redis.call('XDEL', stream, entry[1])
        if id and not known[1] then redis.call('ZREM', open, id) end
    end
end
return {claimed[1], taken}
";

/// Finishes a job, even if Redis is full. Returns how long the job was pending (ms), or -1 if that is unknown.
///
/// KEYS: stream, open, dead, job, final. ARGV: group, entry, id, final key TTL (ms).
pub(crate) const FINISH: &str = "
local age = -1
if redis.call('EXISTS', KEYS[4]) == 1 then
    local since, letter = redis.call('ZSCORE', KEYS[2], ARGV[3]), redis.call('HGET', KEYS[4], 'dead')
    if since then
        local time = redis.call('TIME')
        age = math.max(0, time[1] * 1000 + math.floor(time[2] / 1000) - tonumber(since))
    end
    if letter then redis.call('XDEL', KEYS[3], letter) end
    redis.call('RENAME', KEYS[4], KEYS[5])
    redis.call('HDEL', KEYS[5], 'payload', 'error', 'dead')
    redis.call('PEXPIRE', KEYS[5], ARGV[4])
end
redis.call('ZREM', KEYS[2], ARGV[3])
redis.call('XACK', KEYS[1], ARGV[1], ARGV[2])
redis.call('XDEL', KEYS[1], ARGV[2])
return age
";

/// Records a finished part of a job. KEYS: job. ARGV: the part's field, job TTL (ms).
pub(crate) const PART_IS_DONE: &str = "
redis.call('HSET', KEYS[1], ARGV[1], 1)
if redis.call('HEXISTS', KEYS[1], 'payload') == 0 then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
";

/// Schedules a retry, or makes the job a dead letter. Returns 0 if another worker has claimed the job; otherwise 1 plus
/// the number of older dead letters dropped. It is safe to repeat after a lost reply.
///
/// KEYS: stream, later, dead, open, job. ARGV: group, entry, id, attempts when taken, error, delay (ms; negative for no
/// retry), job TTL (ms), adjustment of the attempts, most dead letters, job key prefix, final key prefix, final key TTL
/// (ms).
pub(crate) const FAIL: &str = "
local dead, open, job = KEYS[3], KEYS[4], KEYS[5]
if redis.call('HGET', job, 'attempts') ~= ARGV[4] then return 0 end
if redis.call('HGET', job, 'dead') then return 1 end
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local answer, wait = 1, tonumber(ARGV[6])
redis.call('HSET', job, 'error', ARGV[5], 'last_ms', string.format('%.0f', now))
redis.call('HINCRBY', job, 'attempts', ARGV[8])
if wait < 0 then
    redis.call('HSET', job, 'dead', redis.call('XADD', dead, '*', 'id', ARGV[3]))
    redis.call('PERSIST', job)
    redis.call('ZREM', open, ARGV[3])
    while redis.call('XLEN', dead) > tonumber(ARGV[9]) and answer <= 100 do
        local oldest = redis.call('XRANGE', dead, '-', '+', 'COUNT', 1)[1]
        local its, final = ARGV[10] .. oldest[2][2], ARGV[11] .. oldest[2][2]
        if redis.call('HGET', its, 'dead') == oldest[1] then
            redis.call('RENAME', its, final)
            redis.call('HDEL', final, 'payload', 'error', 'dead')
            redis.call('PEXPIRE', final, ARGV[12])
        end
        redis.call('XDEL', dead, oldest[1])
        answer = answer + 1
    end
else
    redis.call('ZADD', KEYS[2], string.format('%.0f', now + wait), ARGV[3])
    redis.call('PEXPIRE', job, string.format('%.0f', wait + ARGV[7]))
end
redis.call('HDEL', job, 'entry')
redis.call('XACK', KEYS[1], ARGV[1], ARGV[2])
redis.call('XDEL', KEYS[1], ARGV[2])
return answer
";

/// Queues a dead letter again, with its attempts reset. KEYS: stream, dead, open, job. ARGV: id, job TTL (ms).
pub(crate) const REVIVE: &str = "
local letter = redis.call('HGET', KEYS[4], 'dead')
if not letter then return 0 end
local time = redis.call('TIME')
local now = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000))
local entry = redis.call('XADD', KEYS[1], '*', 'id', ARGV[1])
redis.call('HSET', KEYS[4], 'entry', entry, 'attempts', 0, 'revived', 1)
redis.call('HDEL', KEYS[4], 'dead')
redis.call('PEXPIRE', KEYS[4], ARGV[2])
redis.call('ZADD', KEYS[3], now, ARGV[1])
redis.call('XDEL', KEYS[2], letter)
return 1
";

/// Deletes a dead letter. KEYS: dead, job, final. ARGV: final key TTL (ms).
pub(crate) const DROP: &str = "
local letter = redis.call('HGET', KEYS[2], 'dead')
if not letter then return 0 end
redis.call('RENAME', KEYS[2], KEYS[3])
redis.call('HDEL', KEYS[3], 'payload', 'error', 'dead')
redis.call('PEXPIRE', KEYS[3], ARGV[1])
redis.call('XDEL', KEYS[1], letter)
return 1
";

/// Returns the age of the oldest pending job (ms), or -1 if there is none. It also removes the ids of expired jobs.
///
/// KEYS: open. ARGV: job key prefix.
pub(crate) const OLDEST: &str = "
local time = redis.call('TIME')
for _ = 1, 1000 do
    local first = redis.call('ZRANGE', KEYS[1], 0, 0, 'WITHSCORES')
    if not first[1] then return -1 end
    if redis.call('EXISTS', ARGV[1] .. first[1]) == 1 then
        return math.max(0, time[1] * 1000 + math.floor(time[2] / 1000) - tonumber(first[2]))
    end
    redis.call('ZREM', KEYS[1], first[1])
end
return -1
";

/// Removes every trace of a job that is never retried. KEYS: stream, open, job, final. ARGV: group, id.
pub(crate) const WITHDRAW: &str = "
local entry = redis.call('HGET', KEYS[3], 'entry')
if entry then
    redis.call('XACK', KEYS[1], ARGV[1], entry)
    redis.call('XDEL', KEYS[1], entry)
end
redis.call('ZREM', KEYS[2], ARGV[2])
redis.call('DEL', KEYS[3], KEYS[4])
";

/// KEYS: stream. ARGV: group. Answers how many jobs no worker has taken. The group does not exist before the first worker.
pub(crate) const UNTAKEN: &str = "
local taken = redis.pcall('XPENDING', KEYS[1], ARGV[1])
return math.max(0, redis.call('XLEN', KEYS[1]) - (taken.err and 0 or taken[1]))
";
