// Scenes with the provider's `encryption`, on the engine in JavaScript.

import assert from "node:assert/strict";

import { asFile, encryptingDevice, until } from "./people.mjs";

const digitsOf = async (phone, label) => (await phone.role("group", label).innerText()).replace(/\s+/g, " ");

export const scenes = {
  async "a chat is encrypted, has photos, voice and search, and a message is reported"({
    ana,
    omar,
    photos,
    start,
    t,
  }) {
    await omar.say(ana, "Before we encrypt");
    const phone = await start({ encrypts: true });
    await phone.tap(/^Omar/, /Details$/, "Encryption");
    await phone.see("encryption-offer");
    await phone.tap("Encrypt");
    await phone.button("Safety number").waitFor();
    await phone.see("encryption-about");
    await phone.tap("Close", "Back");
    await phone.write("The code is 4711");
    await phone.shows(/will be sent once Omar/);
    await phone.see("encryption-waiting");

    const laptop = await encryptingDevice(t, omar);
    await laptop.reads(ana, "The code is 4711");
    await laptop.say(ana, { content: "The lake in secret", files: [asFile(photos[0])] });
    await phone.photosLoaded(1);
    await phone.holdToRecord("0:01");
    await phone.page.mouse.up();
    const voice = await until(() => laptop.items(ana).find((it) => it.files?.[0]?.waveform));
    assert.ok((await (await fetch(await laptop.client.files.uri(voice.event, 0))).blob()).size > 1_000);
    await phone.tap(/^Play, Voice message/);
    await phone.plays("audio");
    await phone.message(/^Omar: Before we encrypt, not encrypted/).waitFor();
    await phone.see("encryption-chat");

    await phone.menu(phone.message(/^Omar: The lake/), "Report", "Spam");
    await phone.shows(/will be able to read this encrypted message/);
    await phone.see("encryption-report");
    await phone.tap("Send report");
    await phone.role("dialog").waitFor({ state: "detached" });

    await phone.tap("Back", "Search");
    await phone.type("secret", "Search");
    await phone.button(/The lake in secret/).waitFor();
  },

  async "numbers are compared, a new device is announced, and the recovery key restores"({ ana, omar, start, t }) {
    const [laptop, tablet] = [await encryptingDevice(t, omar), await encryptingDevice(t, ana, "Tablet")];
    await laptop.say(ana, "From before the new phone");
    await tablet.reads(omar, "From before the new phone");
    const recoveryKey = await tablet.encryption.createBackup();
    while ((await tablet.encryption.notInBackup()) > 0) await tablet.client.request("ping");

    const phone = await start({ encrypts: true });
    await phone.tap(/^Omar/);
    await phone.button("Restore").waitFor();
    await phone.shows("1 message cannot be read on this device.");
    await phone.see("encryption-key-missing");
    await phone.tap("Restore");
    await phone.type(recoveryKey.slice(1), "Recovery key");
    await phone.role("dialog").getByRole("button", { name: "Restore" }).click();
    await phone.shows(/not your recovery key/);
    await phone.see("encryption-restore");
    await phone.type(` ${recoveryKey.toLowerCase().replaceAll("-", " ")}\n`, "Recovery key");
    await phone.role("dialog").getByRole("button", { name: "Restore" }).click();
    await phone.message(/^Omar: From before the new phone/).waitFor();

    await phone.tap(/^Messages in this chat/, "Safety number");
    assert.equal(await digitsOf(phone, "Safety number"), await laptop.encryption.devices.safetyNumber(ana.id));
    await phone.see("encryption-number");
    await phone.tap("The numbers match");
    await phone.shows("You have verified this number.");
    await phone.tap("Close");

    await (await encryptingDevice(t, omar)).say(ana, "From my new phone");
    await phone.shows("Omar has a new device.");
    await phone.see("encryption-new-device");
    await phone.tap("Verify");
    await phone.shows(/has changed since you verified/);
    await phone.tap("Close", "Dismiss", /^Messages in this chat/, "Your devices");
    await phone.button(/^Tablet/).waitFor();
    await phone.see("encryption-devices");
    await phone.tap(/^Tablet/);
    await phone.button("The numbers match").waitFor();
    await phone.see("encryption-device");
    await phone.tap("The numbers match", /^Tablet.*approved$/, "Remove device");
    await phone
      .role("dialog", "Tablet")
      .getByText(/same sign-in as this device/)
      .waitFor();
    await phone.see("encryption-device-removal");
    await phone.tap("Remove device");
    await phone.shows(/^The device that you removed may have your recovery key/);
    await phone.see("encryption-device-removed");
    await phone.tap("Not now", "Back", "Settings", "Your devices");
    await phone.shows(/^You have no other devices/);

    await phone.tap("Close", "Recovery key", "Create a new recovery key");
    const newKey = await digitsOf(phone, "Recovery key");
    await phone.see("encryption-recovery-key");
    const next = await encryptingDevice(t, ana);
    await next.encryption.restoreBackup(newKey);
    await next.reads(omar, "From before the new phone");

    await phone.tap("Close", "Sign out");
    await phone.shows(/^Save your new recovery key/);
    await phone.see("encryption-key-unconfirmed");
    await phone.tap("Review");
    assert.equal(await digitsOf(phone, "Recovery key"), newKey);
    await phone.tap("I have saved it");
    await phone.type(newKey.slice(-4), "The last four characters of the key that you saved");
    await phone.tap("Confirm");
    await phone.role("dialog").waitFor({ state: "detached" });
    await phone.tap("Sign out");
    await phone.button("I lost my key").waitFor();
  },
};
