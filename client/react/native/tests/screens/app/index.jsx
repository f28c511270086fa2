// The app that tests/browser/screens drives. The test sets `account`, and calls `setOptions`.

import { registerRootComponent } from "expo";
import { useState } from "react";
import { TertuliaProvider } from "tertulia-react-native";
import { Failure, Messenger, Starting } from "tertulia-react-native/screens";

const onSignIn = () => (document.title = "Sign in");

function App() {
  const [{ error, ...options }, setOptions] = useState(globalThis.options);
  globalThis.setOptions = setOptions;
  if (error) return <Failure {...options} error={error} onRetry={() => setOptions(options)} />;
  return (
    <TertuliaProvider url={location.origin} {...globalThis.account} fallback={<Starting />}>
      <Messenger {...options} onSignIn={onSignIn} />
    </TertuliaProvider>
  );
}

registerRootComponent(App);
