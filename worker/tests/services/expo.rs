use tertulia_test_support::FakeExpo;

use super::*;

#[tokio::test]
async fn expo_messages_have_platform_specific_fields_and_a_send_returns_a_ticket() {
    let (expo, token) = (FakeExpo::start().await, FakeExpo::token(1));
    let services = services(&expo.settings(), &[]);
    let [ios, android] = [Platform::Ios, Platform::Android].map(|it| target(PushProvider::Expo, it, &token));
    assert_eq!(show(&services, &ios).await, PushOutcome::Ticket("00000000-0000-4000-8000-000000000000".to_owned()));
    withdraw(&services, &android).await;
    let expires_in = Some(Duration::from_secs(30));
    let long = Notification { carried: Some("x".repeat(3500)), expires_in, ..notification() };
    services.send(&android, Push::Show(&long)).await.unwrap();
    let mut without_event = shown_data();
    without_event.as_object_mut().unwrap().remove("event");
    let expected = [
        json!({
            "to": token, "title": "Ana", "body": "¿Vienes?", "data": shown_data(), "priority": "high", "ttl": 86400,
            "sound": "default", "badge": 3, "mutableContent": true, "collapseId": EVENT, "threadId": CONVERSATION,
        }),
        json!({"to": token, "data": withdrawn_data(), "priority": "normal", "ttl": 86400, "contentAvailable": true}),
        json!({
            "to": token, "title": "Ana", "body": "¿Vienes?", "data": without_event, "priority": "high", "ttl": 30,
            "sound": "default", "badge": 3, "channelId": "messages", "tag": CONVERSATION,
        }),
    ];
    assert_eq!(expo.accepted(), expected);
}

#[tokio::test]
async fn errors_of_tickets_and_requests_are_told_apart_and_quote_no_token() {
    let expo = FakeExpo::start().await;
    let phone = target(PushProvider::Expo, Platform::Ios, &FakeExpo::token(1));
    let unauthorized = show(&services(&expo.settings(), &["push.expo.access_token=old"]), &phone).await;
    assert_eq!(unauthorized, retry(None, "Expo: 401 UNAUTHORIZED; check access_token"));
    let services = services(&expo.settings(), &[]);
    for (error, expected) in [
        ("DeviceNotRegistered", PushOutcome::InvalidToken),
        ("MessageRateExceeded", retry(Some(60), "Expo: MessageRateExceeded")),
        ("InvalidCredentials", refused("Expo: InvalidCredentials; check the project's push credentials at Expo")),
        ("ExponentPushToken[a]", refused("Expo: without a code")),
    ] {
        expo.fail_tickets(&phone.token, error);
        assert_eq!(show(&services, &phone).await, expected);
    }
    for (status, code, expected) in [
        (429, "TOO_MANY_REQUESTS", retry(None, "Expo: 429 TOO_MANY_REQUESTS")),
        (502, "", retry(None, "Expo: 502 without a code")),
        (200, "INTERNAL", retry(None, "Expo: 200 INTERNAL")),
        (400, "VALIDATION_ERROR", PushOutcome::Rejected { why: "Expo: 400 VALIDATION_ERROR".to_owned() }),
    ] {
        expo.fail_requests(status, code);
        assert_eq!(show(&services, &phone).await, expected);
    }
}
