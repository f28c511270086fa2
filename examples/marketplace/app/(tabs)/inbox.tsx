export { ChatListRoute as default } from "tertulia-react-native/expo-router";
