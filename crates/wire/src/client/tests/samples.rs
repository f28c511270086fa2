//! One encoded sample of each command, reply and push, for the golden tests and others.

use super::*;

/// Each sample sets as many fields as can occur together.
const COMMANDS: &[&str] = &[
    r#"{"id":7,"type":"ping"}"#,
    r#"{"id":7,"type":"hello","data":{"token":"t","client":{"platform":"ios","version":"1"},"rev":3}}"#,
    r#"{"id":7,"type":"dm:send","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","content":"hi","reply_to":"01JCCCCCCCCCCCCCCCCCCCCCCC","attachments":[{"key":"k","name":"cat.jpg","content_type":"image/jpeg","size_bytes":9,"width":4,"height":3,"duration_ms":2}],"placeholders":["abcd"],"mentions":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"dm:edit","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","temp_id":"t","ciphertext":"c","nonce":"n","tag":"t","key_version":"k","algorithm":"a","reply_to":"01JCCCCCCCCCCCCCCCCCCCCCCC"}}"#,
    r#"{"id":7,"type":"dm:delete","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","temp_id":"t"}}"#,
    r#"{"id":7,"type":"dm:react","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","temp_id":"t","emoji":"👍","change":"remove"}}"#,
    r#"{"id":7,"type":"dm:delivered","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":4}}"#,
    r#"{"id":7,"type":"dm:read","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":4}}"#,
    r#"{"id":7,"type":"dm:typing","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","typing":true}}"#,
    r#"{"id":7,"type":"conversation:create","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","name":"us","user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"],"settings":{"history":"all"}}}"#,
    r#"{"id":7,"type":"conversation:rename","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","name":"them"}}"#,
    r#"{"id":7,"type":"conversation:add","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"conversation:remove","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"conversation:ban","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"conversation:unban","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"conversation:bans","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","after":"01JAAAAAAAAAAAAAAAAAAAAAAA","limit":9}}"#,
    r#"{"id":7,"type":"conversation:role","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","role":"admin"}}"#,
    r#"{"id":7,"type":"conversation:leave","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t"}}"#,
    r#"{"id":7,"type":"conversation:get","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"conversation:members","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","after":"01JAAAAAAAAAAAAAAAAAAAAAAA","limit":9}}"#,
    r#"{"id":7,"type":"sync","data":{"rev":3,"limit":9,"previews":true}}"#,
    r#"{"id":7,"type":"conversation:previews","data":{"conversation_ids":["01JDDDDDDDDDDDDDDDDDDDDDDD"]}}"#,
    r#"{"id":7,"type":"history","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","after_seq":3,"limit":9}}"#,
    r#"{"id":7,"type":"history:batch","data":{"conversations":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","after_seq":3}],"limit":9}}"#,
    r#"{"id":7,"type":"profile:get","data":{"user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"profile:sync","data":{"users":[{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","version":7}]}}"#,
    r#"{"id":7,"type":"profile:set","data":{"name":"Ana","avatar_url":"https://example.org/a.png","shares_presence":false}}"#,
    r#"{"id":7,"type":"presence:subscribe","data":{"user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"presence:unsubscribe","data":{"user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"block","data":{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB"}}"#,
    r#"{"id":7,"type":"unblock","data":{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB"}}"#,
    r#"{"id":7,"type":"block:list","data":{"after":"01JAAAAAAAAAAAAAAAAAAAAAAA","limit":9}}"#,
    r#"{"id":7,"type":"conversation:update","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","change":{"name":"us","settings":{"description":"d","picture_url":"https://example.org/a.png","who_writes":"admin","who_adds":"member","who_changes":"owner","who_mentions_all":"member","open":true,"custom":{},"disappear_after_s":60,"disappear_from":"reading","retention_days":30,"retention_messages":1000,"type":"match","closed":true,"closed_reason":"over","slow_mode_s":30,"history":"all","title":"Lamp","app_data":{},"locked":true,"hidden_until_message":true,"encrypted":true,"encryption":"required","encryption_on":true},"pin":"01JCCCCCCCCCCCCCCCCCCCCCCC","unpin":"01JCCCCCCCCCCCCCCCCCCCCCCC","invite":{"code":"0123456789abcdef","expires_at_ms":1800000000000},"withdraw":"0123456789abcdef"}}}"#,
    r#"{"id":7,"type":"conversation:join","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","code":"0123456789abcdef"}}"#,
    r#"{"id":7,"type":"conversation:keep","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","change":{"pinned":true,"archived":true,"hidden_seq":3,"marked_unread":true,"muted_until_ms":0,"draft":"d","custom":{},"cleared_seq":2},"threads_read":[{"thread_seq":3,"read_seq":4}]}}"#,
    r#"{"id":7,"type":"thread:get","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","before_seq":3,"limit":9}}"#,
    r#"{"id":7,"type":"thread:list","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"schedule:set","data":{"send_at_ms":1800000000000,"message":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","content":"hi"}}}"#,
    r#"{"id":7,"type":"schedule:cancel","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t"}}"#,
    r#"{"id":7,"type":"schedule:list","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"badge:get","data":{}}"#,
    r#"{"id":7,"type":"reaction:list","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","emoji":"+","after":"01JAAAAAAAAAAAAAAAAAAAAAAA","limit":9}}"#,
    r#"{"id":7,"type":"conversation:online","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"session:renew","data":{"token":"t"}}"#,
    r#"{"id":7,"type":"session:idle","data":{"idle":true}}"#,
    r#"{"id":7,"type":"session:receipts","data":{"enabled":false}}"#,
    r#"{"id":7,"type":"signal:send","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","name":"ring","data":{},"user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"]}}"#,
    r#"{"id":7,"type":"stream:append","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","offset":2,"text":"Hi","thread":"01JEEEEEEEEEEEEEEEEEEEEEEE","if_last_message_no":3}}"#,
    r#"{"id":7,"type":"stream:cancel","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t"}}"#,
    r#"{"id":7,"type":"stream:list","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"room:watch","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"room:unwatch","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"room:heart","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"answer:stop","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","question_id":"01JEEEEEEEEEEEEEEEEEEEEEEE","sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB"}}"#,
    r#"{"id":7,"type":"answer:decide","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JEEEEEEEEEEEEEEEEEEEEEEE","temp_id":"t","approval_id":"a","approved":true,"seen_seq":3}}"#,
    r#"{"id":7,"type":"answer:retry","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JEEEEEEEEEEEEEEEEEEEEEEE","temp_id":"t","seen_seq":3}}"#,
    r#"{"id":7,"type":"search:messages","data":{"text":"hi","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","order":"best","cursor":"2.01JCCCCCCCCCCCCCCCCCCCCCCC","limit":9}}"#,
    r#"{"id":7,"type":"search:people","data":{"text":"an","limit":9}}"#,
    r#"{"id":7,"type":"session:list","data":{}}"#,
    r#"{"id":7,"type":"session:sign_out","data":{"scope":"others"}}"#,
    r#"{"id":7,"type":"report:create","data":{"temp_id":"t","reason":"spam","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","comment":"again"}}"#,
    r#"{"id":7,"type":"group:browse","data":{"after":"01JDDDDDDDDDDDDDDDDDDDDDDD","limit":9}}"#,
    r#"{"id":7,"type":"room:follow","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"room:unfollow","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
];

const REPLIES: &[&str] = &[
    r#"{"id":7,"type":"pong"}"#,
    r#"{"id":7,"type":"ok"}"#,
    r#"{"id":7,"type":"welcome","data":{"user":{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana","avatar_url":"https://example.org/a.png","shares_presence":true},"session_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","rev":4,"in_large_group":true,"ping_interval_ms":25000,"slots":256,"limits":{"frame_bytes":1,"frame_envelopes":2,"content_bytes":3,"ciphertext_bytes":4,"temp_id_bytes":5,"commands_in_flight":6},"token_expires_in_ms":60000,"users_open_direct":false,"users_create_groups":false,"uploads":{"max_bytes":9,"content_types":["image/*"]}}}"#,
    r#"{"id":7,"type":"dm:ack","data":{"temp_id":"t","message":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"message","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","content":"hi"}}}"#,
    r#"{"id":7,"type":"dm:marked","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","delivered_seq":4,"read_seq":3}}"#,
    r#"{"id":7,"type":"conversation","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","kind":"large_group","name":"us","created_by":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"members":2,"role":"owner","last_seq":12,"settings":{"seq":9,"pinned":[{"message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}],"invitations":[{"id":"i","created_by":"01JAAAAAAAAAAAAAAAAAAAAAAA","expires_at_ms":5,"seq":4}],"had_read_timers":true,"description":"d","picture_url":"https://example.org/a.png","who_writes":"admin","who_adds":"member","who_changes":"owner","who_mentions_all":"member","open":true,"custom":{},"disappear_after_s":60,"disappear_from":"reading","retention_days":30,"retention_messages":1000,"type":"match","closed":true,"closed_reason":"over","slow_mode_s":30,"history":"all","title":"Lamp","app_data":{},"locked":true,"hidden_until_message":true,"encrypted":true,"encryption":"required","encryption_on":true}}}"#,
    r#"{"id":7,"type":"member:page","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","members":[{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","role":"member","joined_seq":1,"delivered_seq":3,"read_seq":2}],"has_more":true}}"#,
    r#"{"id":7,"type":"ban:page","data":{"bans":[{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","created_by":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":1}],"has_more":false}}"#,
    r#"{"id":7,"type":"sync:page","data":{"conversations":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","kind":"group","name":"us","joined_seq":1,"left_seq":12,"deleted_seq":12,"last_seq":12,"last_event_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","last_at_ms":5,"last_message_no":11,"read_seq":3,"unread":2,"others_delivered_seq":9,"others_read_seq":8}],"rev":4,"has_more":false,"reset":false,"unread_total":2,"badge":1}}"#,
    r#"{"id":7,"type":"preview:page","data":{"conversations":[],"has_more":true}}"#,
    r#"{"id":7,"type":"history:page","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","events":[{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"message","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","content":"hi","edited_at_ms":6,"reactions":[{"emoji":"👍","count":2,"mine":true}],"timer":{"after_s":60,"from":"sending"}}],"has_more":false,"last_seq":12}}"#,
    r#"{"id":7,"type":"history:pages","data":{"pages":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","events":[],"has_more":true,"last_seq":12}]}}"#,
    r#"{"id":7,"type":"profile:list","data":{"users":[{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana","avatar_url":"https://example.org/a.png","shares_presence":true}]}}"#,
    r#"{"id":7,"type":"profile:changes","data":{"changed":[{"profile":{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana"},"version":8}],"missing":[1]}}"#,
    r#"{"id":7,"type":"profile","data":{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana","avatar_url":"https://example.org/a.png","shares_presence":true}}"#,
    r#"{"id":7,"type":"presence:list","data":{"users":[{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","online":false,"last_seen_ms":5}]}}"#,
    r#"{"id":7,"type":"block:page","data":{"user_ids":["01JBBBBBBBBBBBBBBBBBBBBBBB"],"has_more":false}}"#,
    r#"{"id":7,"type":"kept","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","kept":{"version":2,"threads_read":[{"thread_seq":3,"read_seq":4}],"pinned":true,"archived":true,"hidden_seq":3,"marked_unread":true,"muted_until_ms":0,"draft":"d","custom":{},"cleared_seq":2}}}"#,
    r#"{"id":7,"type":"thread:page","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","messages":[{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"message","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","content":"hi","mentions_all":true,"forwarded_from":{"sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","created_at_ms":4},"custom":{"name":[1.5,null]},"thread":"01JCCCCCCCCCCCCCCCCCCCCCCC","thread_seq":3}],"has_more":true}}"#,
    r#"{"id":7,"type":"threads","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","threads":[{"message":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"message","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","content":"hi","replies":{"count":2,"last_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","last_seq":14,"last_sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","last_at_ms":6}},"unread":1}]}}"#,
    r#"{"id":7,"type":"schedule","data":{"sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","messages":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","send_at_ms":5,"failed":"blocked","message":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","temp_id":"t","content":"hi"}}]}}"#,
    r#"{"id":7,"type":"badge","data":{"count":3}}"#,
    r#"{"id":7,"type":"reaction:page","data":{"users":[{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","emojis":["+"]}],"has_more":false}}"#,
    r#"{"id":7,"type":"online","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","user_ids":["01JAAAAAAAAAAAAAAAAAAAAAAA"]}}"#,
    r#"{"id":7,"type":"search:page","data":{"hits":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","seq":12,"sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"excerpt":[{"text":"hi","found":true}]}],"next":"2.01JCCCCCCCCCCCCCCCCCCCCCCC","incomplete":false}}"#,
    r#"{"id":7,"type":"sessions","data":{"sessions":[{"sign_in_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","platform":"ios","version":"1","since_ms":5,"connected":true,"current":false}]}}"#,
    r#"{"id":7,"type":"signed_out","data":{"current":false}}"#,
    r#"{"id":7,"type":"reported","data":{"report_id":"01JCCCCCCCCCCCCCCCCCCCCCCC"}}"#,
    r#"{"id":7,"type":"renewed","data":{"token_expires_in_ms":60000}}"#,
    r#"{"id":7,"type":"streams","data":{"streams":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","temp_id":"t","offset":0,"text":"Hi","expires_in_ms":15000}]}}"#,
    r#"{"id":7,"type":"group:page","data":{"groups":[{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","name":"general","members":3}],"has_more":false}}"#,
    r#"{"id":7,"type":"room:following","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"id":7,"type":"error","error":{"code":"limit_reached","message":"no","retryable":false}}"#,
];

const PUSHES: &[&str] = &[
    r#"{"type":"dm:new","data":{"message":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"message","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","reply_to":"01JCCCCCCCCCCCCCCCCCCCCCCC","attachments":[{"key":"k","name":"cat.jpg","content_type":"image/jpeg","size_bytes":9,"width":4,"height":3,"duration_ms":2}],"placeholders":["abcd"],"mentions":["01JBBBBBBBBBBBBBBBBBBBBBBB"],"app_data":{},"media":[{"waveform":"AP8=","thumbnail_of":1}],"link":{"url":"https://example.org","title":"t","description":"d","picture":0}}}}"#,
    r#"{"type":"dm:edited","data":{"event":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"edit","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","content":"ho","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}}}"#,
    r#"{"type":"dm:deleted","data":{"event":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"delete","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}}}"#,
    r#"{"type":"dm:reacted","data":{"event":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"reaction","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3,"emoji":"👍","change":"add"}}}"#,
    r#"{"type":"conversation:changed","data":{"event":{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"created","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","name":"us","members":[{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","role":"member"}],"became_large":true,"first_seq":1,"deleted":true}}}"#,
    r#"{"type":"dm:receipt","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","delivered_seq":4,"read_seq":3,"read_message_no":2}}"#,
    r#"{"type":"dm:typing","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","typing":true,"expires_in_ms":6000}}"#,
    r#"{"type":"presence","data":{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","online":true}}"#,
    r#"{"type":"keys:waiting","data":{"device_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
    r#"{"type":"profile:changed","data":{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana","avatar_url":"https://example.org/a.png","shares_presence":true}}"#,
    r#"{"type":"block:changed","data":{"user_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","blocked":true}}"#,
    r#"{"type":"conversation:kept","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","kept":{"version":2,"threads_read":[{"thread_seq":3,"read_seq":4}],"pinned":true,"archived":true,"hidden_seq":3,"marked_unread":true,"muted_until_ms":0,"draft":"d","custom":{},"cleared_seq":2}}}"#,
    r#"{"type":"signal","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","name":"ring","data":{}}}"#,
    r#"{"type":"stream:delta","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","sender_id":"01JBBBBBBBBBBBBBBBBBBBBBBB","temp_id":"t","offset":0,"text":"Hi","expires_in_ms":15000,"thread":"01JEEEEEEEEEEEEEEEEEEEEEEE"}}"#,
    r#"{"type":"resync","data":{"reason":"overflow"}}"#,
    r#"{"type":"goaway","data":{"retry_after_ms":3000}}"#,
    r#"{"type":"upgraded","data":{"level":18}}"#,
    r#"{"type":"room:page","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","name":"us","settings":{"seq":9,"pinned":[{"message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}],"invitations":[{"id":"i","created_by":"01JAAAAAAAAAAAAAAAAAAAAAAA","expires_at_ms":5,"seq":4}],"had_read_timers":true,"description":"d","picture_url":"https://example.org/a.png","who_writes":"admin","who_adds":"member","who_changes":"owner","who_mentions_all":"member","open":true,"custom":{},"disappear_after_s":60,"disappear_from":"reading","retention_days":30,"retention_messages":1000,"type":"match","closed":true,"closed_reason":"over","slow_mode_s":30,"history":"all","title":"Lamp","app_data":{},"locked":true,"hidden_until_message":true,"encrypted":true,"encryption":"required","encryption_on":true,"audience":"team","audience_may":"write","audience_rate":5,"visitors":true,"writers_follow":true,"mentioned_follow":true},"events":[{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"delete","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}],"has_more":true,"last_seq":12,"users":[{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana"}],"files":[{"key":"k","url":"https://example.org/k","expires_at_ms":5}],"viewers":3}}"#,
    r#"{"type":"room:update","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","events":[{"id":"01JCCCCCCCCCCCCCCCCCCCCCCC","conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD","seq":12,"message_no":11,"kind":"delete","sender_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","created_at_ms":5,"temp_id":"t","message_id":"01JCCCCCCCCCCCCCCCCCCCCCCC","message_seq":3}],"users":[{"user_id":"01JAAAAAAAAAAAAAAAAAAAAAAA","name":"Ana"}],"files":[{"key":"k","url":"https://example.org/k","expires_at_ms":5}],"viewers":3,"hearts":2}}"#,
    r#"{"type":"room:ended","data":{"conversation_id":"01JDDDDDDDDDDDDDDDDDDDDDDD"}}"#,
];

pub fn frames() -> impl Iterator<Item = &'static str> {
    COMMANDS.iter().chain(REPLIES).chain(PUSHES).copied()
}

pub fn commands() -> Vec<Command> {
    COMMANDS.iter().map(|frame| json(frame).remove(0).command.unwrap()).collect()
}

pub fn replies() -> Vec<Reply> {
    let reply = |frame: &&str| match decode_outbound(Format::Json, frame.as_bytes()).unwrap().remove(0) {
        Outbound::Reply { reply, .. } => reply,
        Outbound::Push(push) => panic!("{push:?}"),
    };
    REPLIES.iter().map(reply).collect()
}

pub fn pushes() -> Vec<Push> {
    let push = |frame: &&str| match decode_outbound(Format::Json, frame.as_bytes()).unwrap().remove(0) {
        Outbound::Push(push) => push,
        Outbound::Reply { reply, .. } => panic!("{reply:?}"),
    };
    PUSHES.iter().map(push).collect()
}

#[test]
fn every_command_encodes_to_its_sample_frame() {
    for (frame, command) in COMMANDS.iter().zip(commands()) {
        assert_eq!(String::from_utf8(encode_commands(Format::Json, &[(7, &command)])).unwrap(), *frame);
    }
    assert_eq!(commands().iter().map(Command::type_name).collect::<Vec<_>>(), Command::TYPES);
}

#[test]
fn every_reply_and_push_encodes_to_its_sample_frame() {
    for (frame, reply) in REPLIES.iter().zip(replies()) {
        let bytes = encode(Format::Json, &Outbound::Reply { id: Some(7), reply });
        assert_eq!(String::from_utf8(bytes).unwrap(), *frame);
    }
    for (frame, push) in PUSHES.iter().zip(pushes()) {
        assert_eq!(String::from_utf8(encode(Format::Json, &Outbound::Push(push))).unwrap(), *frame);
    }
    assert_eq!(replies().iter().map(Reply::type_name).collect::<Vec<_>>(), Reply::TYPES);
    assert_eq!(pushes().iter().map(Push::type_name).collect::<Vec<_>>(), Push::TYPES);
}
