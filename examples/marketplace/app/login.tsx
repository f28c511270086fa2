import { router } from "expo-router";
import { useState } from "react";
import { TextInput } from "react-native";

import { Action, Label, Page, useAccount, useColors } from "../shop";

export default function Login() {
  const [{ setUser }, { text }] = [useAccount(), useColors()];
  const [name, setName] = useState("");
  const logIn = () => {
    setUser(name.trim().toLowerCase());
    router.back();
  };
  return (
    <Page>
      <Label>Any name will do. Ana sells the items.</Label>
      <TextInput
        aria-label="Name"
        autoFocus
        value={name}
        onChangeText={(typed) => setName(typed.replace(/[^A-Za-z\d]/g, ""))}
        style={{ padding: 12, fontSize: 17, color: text, borderColor: text, borderWidth: 1, borderRadius: 12 }}
      />
      <Action label="Log in" onPress={logIn} />
    </Page>
  );
}
