// Every entry point of the packages, for the export in scripts/check-expo.

import "../../encryption/src/index";
import "../../native/src/provider/index";
import "../../native/src/screens/index";
import "../../native/src/screens/navigation/expo-router";
import "../../native/src/screens/navigation/routes";
