// The phone's side of examples/rooms/club.mjs. A followed room is in the list, and is notified like any chat.
import { TertuliaProvider } from "tertulia-react-native";
import { Messenger } from "tertulia-react-native/screens";

const url = process.env.EXPO_PUBLIC_TERTULIA_URL ?? "http://127.0.0.1:8001";
const appUrl = process.env.EXPO_PUBLIC_APP_URL ?? "http://127.0.0.1:3000";
const user = process.env.EXPO_PUBLIC_APP_USER ?? "bruno";
const token = async () => (await fetch(`${appUrl}/token?user=${user}`)).json();

export default function App() {
  return (
    <TertuliaProvider url={url} userId={user} token={token}>
      <Messenger />
    </TertuliaProvider>
  );
}
