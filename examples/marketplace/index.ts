import "tertulia-react-native"; // handles silent pushes while the app is closed
import "expo-router/entry";
