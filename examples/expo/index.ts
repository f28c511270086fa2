import "tertulia-react-native"; // defines the tasks that run while the app is closed
import { registerRootComponent } from "expo";

import App from "./App";

registerRootComponent(App);
