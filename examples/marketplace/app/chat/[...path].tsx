export { ChatRoute as default } from "tertulia-react-native/expo-router";
