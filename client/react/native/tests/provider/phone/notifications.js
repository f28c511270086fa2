// expo-notifications as its Swift and Kotlin sources behave.

import { randomBytes } from "node:crypto";
import { AppState, Platform } from "react-native";

const DEFAULT_ACTION_IDENTIFIER = "expo.modules.notifications.actions.DEFAULT";

export function subscribe(listeners, listener) {
  listeners.add(listener);
  return { remove: () => listeners.delete(listener) };
}

export function notifications(phone, tasks) {
  const [taps, tokens] = [new Set(), new Set()];
  let handler, task;
  let count = 0;
  const permissions = async () => ({
    granted: phone.permission === "granted",
    canAskAgain: phone.permission !== "denied",
  });

  const library = {
    DEFAULT_ACTION_IDENTIFIER,
    AndroidImportance: { HIGH: 6 },
    SchedulableTriggerInputTypes: { TIME_INTERVAL: "timeInterval" },
    IosAuthorizationStatus: { PROVISIONAL: 3 },
    BackgroundNotificationTaskResult: { NewData: 0, NoData: 1 },
    getPermissionsAsync: permissions,
    async requestPermissionsAsync() {
      phone.prompts++;
      if (Platform.OS === "ios" || phone.channels.messages) phone.permission = phone.answer;
      return permissions();
    },
    async getDevicePushTokenAsync() {
      controls.changeToken(phone.token ?? randomBytes(32).toString("hex"));
      return { data: phone.token };
    },
    async getExpoPushTokenAsync({ devicePushToken }) {
      if (!phone.isOnline) throw new Error("Error encountered while fetching Expo token");
      return { data: `ExponentPushToken[${devicePushToken.data.slice(0, 22)}]` };
    },
    async unregisterForNotificationsAsync() {
      if (Platform.OS === "android" && !phone.isOnline) throw new Error("SERVICE_NOT_AVAILABLE");
      phone.token = null;
    },
    addPushTokenListener: (listener) => subscribe(tokens, listener),
    addNotificationResponseReceivedListener: (listener) => subscribe(taps, listener),
    getLastNotificationResponse: () => phone.lastResponse,
    clearLastNotificationResponse: () => (phone.lastResponse = null),
    setNotificationHandler: (given) => (handler = given),
    setNotificationChannelAsync: async (id, channel) => (phone.channels[id] = channel),
    getPresentedNotificationsAsync: async () => phone.tray,
    dismissNotificationAsync: async (id) => (phone.tray = phone.tray.filter((it) => it.request.identifier !== id)),
    scheduleNotificationAsync: async (request) => phone.scheduled.set(request.identifier, request),
    cancelScheduledNotificationAsync: async (id) => phone.scheduled.delete(id),
    async setBadgeCountAsync(badge) {
      phone.badge = badge;
      if (Platform.OS === "android" && badge === 0) phone.tray = [];
    },
    registerTaskAsync: async (name) => (task = tasks.get(name)),
  };

  const controls = {
    changeToken(data) {
      phone.token = data;
      for (const listener of tokens) listener({ data });
    },
    async notify(data, identifier = `notification-${count}`, title = null) {
      const notification = {
        date: count++,
        request: { identifier, content: { data, title }, trigger: { type: "push" } },
      };
      const asks = handler && AppState.currentState === "active";
      if (!asks || (await handler.handleNotification(notification)).shouldShowBanner)
        phone.tray = [...phone.tray, notification];
      return notification;
    },
    /** Shows the scheduled notifications, as if they were due. */
    async showScheduled() {
      const due = [...phone.scheduled.values()];
      phone.scheduled.clear();
      for (const { identifier, content } of due) await controls.notify(content.data, identifier, content.title);
    },
    notifySilently: (data) => task({ data: { notification: null, data: { dataString: JSON.stringify(data) } } }),
    tap(notification) {
      phone.tray = phone.tray.filter((it) => it !== notification);
      const response = (phone.lastResponse = { actionIdentifier: DEFAULT_ACTION_IDENTIFIER, notification });
      for (const listener of taps) listener(response);
    },
  };

  return { library, controls };
}
