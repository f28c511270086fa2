// The app that tests/browser/screens drives. The test sets `account`, may set `linkPreview` and `encrypts`, and calls `setOptions`.

import { registerRootComponent } from "expo";
import { useState } from "react";
import { TertuliaProvider } from "tertulia-react-native";
import { encryption } from "tertulia-react-native-encryption";
import { Failure, Messenger, Starting } from "tertulia-react-native/screens";

const onSignIn = () => (document.title = "Sign in");
const linkPreview = async (url) => globalThis.linkPreview?.(url);
const locate = async () => ({ latitude: 46.55, longitude: 8.56 });

function App() {
  const [{ error, ...options }, setOptions] = useState(globalThis.options);
  globalThis.setOptions = setOptions;
  if (error) return <Failure {...options} error={error} onRetry={() => setOptions(options)} />;
  return (
    <TertuliaProvider
      url={location.origin}
      {...globalThis.account}
      encryption={globalThis.encrypts && encryption()}
      fallback={<Starting />}
    >
      <Messenger banners={false} {...options} linkPreview={linkPreview} locate={locate} onSignIn={onSignIn} />
    </TertuliaProvider>
  );
}

registerRootComponent(App);
