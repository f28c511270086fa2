import { StatusBar } from "expo-status-bar";
import { defineBackgroundAccount, DevSignIn, storedDevAccount, TertuliaProvider } from "tertulia-react-native";
import { Messenger } from "tertulia-react-native/screens";

const url = process.env.EXPO_PUBLIC_TERTULIA_URL ?? "http://127.0.0.1:8001";
defineBackgroundAccount(() => storedDevAccount(url));

export default function App() {
  return (
    <DevSignIn url={url}>
      {({ userId, token, signOut }) => (
        <TertuliaProvider embedded url={url} userId={userId} token={token} onSignedOut={signOut}>
          <Messenger onSignIn={signOut} />
          <StatusBar />
        </TertuliaProvider>
      )}
    </DevSignIn>
  );
}
