// Notifications through expo-notifications.

import type { DevicePushToken, Notification, NotificationResponse, NotificationTaskPayload } from "expo-notifications";
import { Platform } from "react-native";

import { CHANNEL, type Notifications } from "../modules";
import { handleBackgroundPush } from "../tray";
import type { Libraries } from "./installed";

const TASK = "tertulia-notifications";
const SYSTEM_DRAWN = /^expo-notifications:\/\/foreign_notifications\?tag=([^&]+)/;

let lastTap: string | undefined;

/** On iOS, `content.data` is only the payload's `body`, which FCM does not send. */
function dataOf({ request }: Notification): unknown {
  return request.content.data ?? (request.trigger as { payload?: unknown } | null)?.payload;
}

const titleOf = ({ request }: Notification) => request.content.title ?? undefined;

export function expoNotifications(
  library: Libraries["notifications"],
  { application, expo, taskManager }: Partial<Libraries>,
): Notifications {
  const isIos = Platform.OS === "ios";
  let deviceToken: DevicePushToken | undefined;
  /** The token is cached, because asking Expo at each return to the app would fail offline. */
  let expoToken: { device: string; token: string } | undefined;

  return {
    async permission({ ask }) {
      let answer = await library.getPermissionsAsync();
      const isGranted = () => answer.granted || answer.ios?.status === library.IosAuthorizationStatus.PROVISIONAL;
      // Android 13 says "denied" before its first prompt. Older versions have no prompt.
      const mayAsk = answer.canAskAgain && (isIos || Number(Platform.Version) >= 33);
      if (!isGranted() && mayAsk) {
        if (!ask) return "undetermined";
        answer = await library.requestPermissionsAsync();
      }
      return isGranted() ? "granted" : "denied";
    },

    async token(provider = expo?.isRunningInExpoGo() ? "expo" : isIos ? "apns" : "fcm") {
      if (provider === (isIos ? "fcm" : "apns"))
        throw new TypeError(`expo-notifications has no ${provider} token on ${Platform.OS}: leave push.provider out`);
      deviceToken = await library.getDevicePushTokenAsync();
      if (provider === "expo") {
        const device: string = deviceToken.data;
        if (expoToken?.device !== device)
          expoToken = { device, token: (await library.getExpoPushTokenAsync({ devicePushToken: deviceToken })).data };
        return { provider, token: expoToken.token };
      }
      if (provider !== "apns") return { provider, token: deviceToken.data, ...(!isIos && { draws: true }) };
      // App Store and simulator builds have no provisioning profile that names the environment.
      const environment = await application?.getIosPushNotificationServiceEnvironmentAsync();
      return { provider, token: deviceToken.data, sandbox: environment ? environment === "development" : __DEV__ };
    },

    listen({ received, tapped, tokenChanged }) {
      library.setNotificationHandler({
        async handleNotification(notification) {
          const show = received(dataOf(notification));
          return { shouldShowBanner: show, shouldShowList: show, shouldPlaySound: show, shouldSetBadge: false };
        },
      });
      const responded = (response: NotificationResponse | null) => {
        if (response?.actionIdentifier !== library.DEFAULT_ACTION_IDENTIFIER) return;
        // A cold start can report the same tap twice: to the listener, and as the last response.
        const tap = `${response.notification.request.identifier} ${response.notification.date}`;
        if (tap === lastTap) return library.clearLastNotificationResponse();
        if (!tapped(dataOf(response.notification), titleOf(response.notification))) return;
        lastTap = tap;
        library.clearLastNotificationResponse();
      };
      const taps = library.addNotificationResponseReceivedListener(responded);
      // Asking for the token calls this listener too, so reacting to every call would loop.
      const tokens = library.addPushTokenListener((token) => {
        const hasChanged = deviceToken && token.data !== deviceToken.data;
        deviceToken = token;
        if (hasChanged) tokenChanged();
      });
      responded(library.getLastNotificationResponse());
      return () => {
        library.setNotificationHandler(null);
        taps.remove();
        tokens.remove();
      };
    },

    async presented() {
      return (await library.getPresentedNotificationsAsync()).map((notification) => {
        const id = notification.request.identifier;
        return { id, data: dataOf(notification), title: titleOf(notification), tag: SYSTEM_DRAWN.exec(id)?.[1] };
      });
    },

    schedule: ({ id, title, body, data, afterMs }) =>
      library.scheduleNotificationAsync({
        identifier: id,
        content: { title, body, data, sound: true },
        trigger: {
          type: library.SchedulableTriggerInputTypes.TIME_INTERVAL,
          seconds: Math.ceil(afterMs / 1000),
          channelId: CHANNEL,
        },
      }),

    async cancel(id) {
      await library.cancelScheduledNotificationAsync(id);
      await library.dismissNotificationAsync(id);
    },

    dismiss: (id) => library.dismissNotificationAsync(id),
    invalidateToken: () => library.unregisterForNotificationsAsync(),
    createChannel: isIos
      ? undefined
      : (id, name) =>
          library.setNotificationChannelAsync(id, {
            name,
            importance: library.AndroidImportance.HIGH,
            showBadge: true,
            enableVibrate: true,
          }),
    // Android's launchers count notifications. Setting 0 there would dismiss all of the app's, not only those of chats.
    setBadge: isIos ? (count) => library.setBadgeCountAsync(count) : undefined,

    async listenInBackground() {
      if (!taskManager || expo?.isRunningInExpoGo()) return false;
      await library.registerTaskAsync(TASK);
      return true;
    },
  };
}

export function defineBackgroundTask(libraries: Partial<Libraries>) {
  const { notifications, taskManager } = libraries;
  if (!notifications) return;
  taskManager?.defineTask<NotificationTaskPayload | null>(TASK, async ({ data: payload }) => {
    const isOurs =
      payload &&
      "data" in payload &&
      (await handleBackgroundPush(expoNotifications(notifications, libraries), payload.data));
    return notifications.BackgroundNotificationTaskResult[isOurs ? "NewData" : "NoData"];
  });
}
