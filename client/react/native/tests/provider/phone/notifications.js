// expo-notifications as its Swift and Kotlin sources behave.

import { AppState, Platform } from "react-native";

const DEFAULT_ACTION_IDENTIFIER = "expo.modules.notifications.actions.DEFAULT";

export function subscribe(listeners, listener) {
  listeners.add(listener);
  return { remove: () => listeners.delete(listener) };
}

export function notifications(phone) {
  const [taps, tokens, tasks] = [new Set(), new Set(), new Map()];
  let handler, task;
  let count = 0;
  const permissions = async () => ({
    granted: phone.permission === "granted",
    canAskAgain: phone.permission !== "denied",
  });

  const library = {
    DEFAULT_ACTION_IDENTIFIER,
    AndroidImportance: { HIGH: 6 },
    IosAuthorizationStatus: { PROVISIONAL: 3 },
    BackgroundNotificationTaskResult: { NewData: 0, NoData: 1 },
    getPermissionsAsync: permissions,
    async requestPermissionsAsync() {
      phone.prompts++;
      if (Platform.OS === "ios" || phone.channels.messages) phone.permission = phone.answer;
      return permissions();
    },
    async getDevicePushTokenAsync() {
      controls.changeToken(phone.token);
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
    async notify(data, identifier = `notification-${count}`) {
      const notification = { date: count++, request: { identifier, content: { data }, trigger: { type: "push" } } };
      const asks = handler && AppState.currentState === "active";
      if (!asks || (await handler.handleNotification(notification)).shouldShowBanner)
        phone.tray = [...phone.tray, notification];
      return notification;
    },
    notifySilently: (data) => task({ data: { notification: null, data: { dataString: JSON.stringify(data) } } }),
    tap(notification) {
      phone.tray = phone.tray.filter((it) => it !== notification);
      const response = (phone.lastResponse = { actionIdentifier: DEFAULT_ACTION_IDENTIFIER, notification });
      for (const listener of taps) listener(response);
    },
  };

  return { library, controls, taskManager: { defineTask: (name, run) => tasks.set(name, run) } };
}
