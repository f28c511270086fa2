import "tertulia-react-native"; // handles silent pushes while the app is closed
import { registerRootComponent } from "expo";

import App from "./App";

registerRootComponent(App);
