//! The scenario suite: what a chat app expects, each scenario written once and run on every transport, and with all transports
//! talking to each other, on three nodes and two routers.

mod answers;
mod conversations;
mod fields;
mod lists;
mod live;
mod mailboxes;
mod messages;
mod past;
mod people;
mod reports;
mod rules;
mod schedule;
mod search;
mod sessions;
mod settings;
mod stage;

use stage::{Casting, Needs, Scenario, play};
use tertulia_test_support::actor::Transport;

/// Lists the scenarios, and makes each a test with a cluster of its own, so that `scripts/test NAME` can run it alone.
macro_rules! scenarios {
    ($($needs:ident $module:ident::$name:ident,)*) => {
        const SCENARIOS: &[Scenario] = &[
            $(Scenario { name: stringify!($name), needs: Needs::$needs, play: |stage| Box::pin($module::$name(stage)) },)*
        ];

        mod alone {
            $(#[tokio::test]
            async fn $name() {
                super::play_alone(stringify!($name)).await;
            })*
        }
    };
}

scenarios![
    Anything messages::two_people_chat,
    Anything messages::a_retry_is_harmless_and_another_payload_is_a_conflict,
    Anything messages::an_edit_is_seen_by_all_and_stays_in_the_history,
    Anything messages::a_deletion_erases_the_content_and_keeps_the_place,
    Anything messages::reactions_come_and_go_once_each,
    Anything messages::replies_attachments_and_mentions_pass_through,
    Anything messages::placeholders_travel_beside_attachments_and_a_retry_may_drop_them,
    Anything messages::a_write_marks_nothing_as_read_beyond_what_was_seen,
    Anything messages::encrypted_content_is_relayed_as_it_came,
    Anything messages::notes_to_oneself_work,
    Anything messages::bad_input_is_refused_by_name,
    Anything conversations::all_members_are_notified_of_a_new_group,
    Anything conversations::members_are_added_and_removed,
    Anything conversations::roles_determine_which_group_changes_a_member_may_make,
    Anything conversations::a_group_without_owner_gets_one,
    Anything conversations::a_non_member_gets_the_same_not_found_error_as_for_a_missing_conversation,
    Anything conversations::a_member_list_pages_without_a_hole,
    Anything conversations::creating_twice_makes_one_group,
    Anything settings::settings_and_pins_reach_all_members_also_later_ones,
    Anything settings::settings_decide_who_writes_and_who_mentions_all,
    Anything settings::strangers_join_an_open_group_or_by_invitation,
    Anything settings::users_decide_who_adds_them_to_groups,
    Anything rules::the_first_conditional_message_wins_and_its_retry_still_succeeds,
    Anything rules::slow_mode_holds_members_back_and_nobody_takes_the_apps_rights,
    Anything fields::a_thread_has_pages_a_count_and_unread_replies,
    Anything fields::custom_fields_pass_through_and_a_forward_names_no_author,
    Anything fields::kept_state_reaches_the_users_devices_and_nobody_else,
    Anything lists::a_list_has_previews_mentions_and_a_badge,
    Anything lists::members_see_who_reacted,
    Live lists::members_see_who_is_online_unless_hidden_or_blocked,
    Anything live::signals_reach_all_members_or_the_named_ones,
    Anything live::a_stream_is_shown_until_it_is_committed_or_cancelled,
    Anything answers::members_stop_an_answer_decide_its_approval_and_retry_it,
    Anything past::newcomers_read_the_past_if_the_group_allowed_it_when_they_joined,
    Anything past::a_user_clears_a_history_for_themselves,
    Anything reports::members_report_what_they_could_read_once_each,
    Anything schedule::scheduled_messages_are_listed_changed_cancelled_and_sent,
    Anything search::members_find_what_they_may_read_as_it_is_now,
    Anything search::people_are_found_by_the_beginning_of_their_present_name,
    Anything sessions::a_user_sees_their_sessions_and_signs_out_one_and_then_this_device,
    Anything sessions::a_user_signs_out_all_others_and_then_everywhere,
    Live sessions::commands_sent_just_before_a_close_are_executed,
    Live sessions::a_session_is_renewed_unless_the_token_is_signed_out,
    Anything mailboxes::unread_counts_match_the_log,
    Live mailboxes::receipts_reach_the_sender_and_the_readers_other_devices,
    Live mailboxes::the_senders_other_devices_see_what_it_sent,
    Anything mailboxes::a_delta_sync_covers_everything,
    Anything mailboxes::a_sync_from_an_unknown_rev_is_reset,
    Anything mailboxes::pages_of_sync_and_history_meet_without_a_hole,
    Anything mailboxes::a_block_stops_both_ways,
    Live people::presence_is_sent_only_to_permitted_users,
    Live people::typing_is_shown_and_a_switch_hides_it,
    Anything people::a_profile_is_set_and_seen,
    Live people::a_block_hides_presence_typing_and_receipts,
];

/// With the official clients of both languages, too. By REST only what needs no live pushes.
const CASTINGS: [Casting; 6] = [
    Casting::All(Transport::NativeJson),
    Casting::All(Transport::NativeMessagePack),
    Casting::All(Transport::SocketIoJavaScript),
    Casting::All(Transport::SocketIoPython),
    Casting::All(Transport::Rest),
    Casting::Mixed,
];

async fn play_alone(name: &str) {
    let scenario = SCENARIOS.iter().find(|scenario| scenario.name == name).unwrap();
    play(std::slice::from_ref(scenario), &CASTINGS).await;
}

// These share one cluster among their scenarios, because starting it takes longer than a scenario.

#[tokio::test]
async fn every_scenario_passes_on_the_native_protocol() {
    play(SCENARIOS, &CASTINGS[..1]).await;
}

#[tokio::test]
async fn the_first_scenarios_pass_on_the_other_transports() {
    play(&SCENARIOS[..3], &CASTINGS[1..]).await;
}

#[tokio::test]
async fn every_scenario_passes_on_every_transport_and_with_all_transports_talking_to_each_other() {
    play(SCENARIOS, &CASTINGS).await;
}
