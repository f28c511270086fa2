// Scenes around the chats: starting, finding and keeping them, and what can go wrong.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";

import { URL_OF_ROUTER, User, unique } from "../support/stage.mjs";
import { sampleChats, until } from "./people.mjs";

async function backEnd(method, path, fields) {
  const headers = { "content-type": "application/json", authorization: `Bearer ${process.env.TERTULIA_API_KEY}` };
  const body = fields && JSON.stringify({ temp_id: randomUUID(), ...fields });
  const response = await fetch(`${URL_OF_ROUTER}/v1/app${path}`, { method, headers, body });
  assert.ok(response.ok, await response.text());
}

export const scenes = {
  async "a chat becomes encrypted, and what was written offline stays on the phone"({ ana, lucia, start }) {
    await lucia.say(ana, "Shall I send you the door code?");
    const phone = await start();
    await phone.tap(/^Lucía/);
    await phone.inSight(phone.message("door code"));
    await phone.goOffline();
    await phone.write("Yes, please");
    await phone.type("Mine is 4711");
    await lucia.client.update(lucia.client.direct(ana.id), { settings: { encryption_on: true } });
    await until(() => lucia.client.unsent.length === 0);
    await phone.goOnline();
    for (const text of ["This chat is end-to-end encrypted", "Not sent", "Mine is 4711"]) await phone.shows(text);
    assert.equal(await phone.role("textbox").count(), 0);
    await phone.see("encrypted");
    const { conversations } = await ana.client.request("sync", { rev: 0 });
    assert.deepEqual(
      conversations.map((it) => [it.last_seq, it.kept?.draft ?? ""]),
      [[2, ""]],
    );
  },

  async "a new user starts a chat and a group, runs it and leaves"({ ana, lucia, omar, mei, start }) {
    const bruno = await User.named(`Bruno ${unique()}`);
    const phone = await start({ hold: "sync:page" });
    await phone.role("heading", "Chats").waitFor();
    await phone.see("loading");
    await phone.goOffline();
    await phone.see("offline-empty");
    phone.release();
    await phone.goOnline();
    await phone.shows("No chats yet");
    await phone.see("empty-list");
    await phone.tap("New chat");
    await phone.type(bruno.name, "Search people");
    await phone.tap(bruno.name);
    await phone.shows("No messages yet");
    await phone.see("empty-chat");
    await phone.write("Hello");
    await phone.message(/Hello.*Sent/).waitFor();

    for (const it of [lucia, omar, mei]) await it.say(ana, "Hello");
    await phone.tap("Back", "New chat");
    await phone.button("Mei").waitFor();
    await phone.see("new-chat");
    await phone.tap("New group");
    for (const name of ["Lucía", "Omar"]) await phone.role("checkbox", name).click();
    await phone.see("new-group");
    await phone.tap("Next");
    await phone.type("Пикник ".repeat(12), "Group name");
    await phone.tap("Create");
    await phone.shows("This name is too long.");
    await phone.see("group-name");
    await phone.type("Picnic", "Group name");
    await phone.tap("Create", /3 members, Details$/, "Add people");
    await phone.role("checkbox", "Mei").click();
    await phone.tap("Add", "Lucía");
    await phone.see("member-menu");
    await phone.tap("Make admin", "Change the name");
    await phone.type("Sunday picnic", "Group name");
    await phone.tap("Save", "Change the description");
    await phone.type("By the river, at noon", "Details");
    await phone.tap("Save", /^Disappearing/, "1 week");
    await phone.button(/^Disappearing.*1 week/).waitFor();
    await phone.see("details");
    await phone.tap(
      "Omar",
      "Remove from the group",
      "Remove from the group",
      "Leave the group",
      "Leave the group",
      "Back",
    );
    for (const line of [
      "You added Mei",
      "Lucía is now an admin",
      "“Sunday picnic”",
      "You removed Omar",
      "no longer in this group",
    ])
      await phone.shows(line);
    await phone.see("left");
  },

  async "chats are muted, archived and searched, offline too"({ people, ana, mei, photos, start }) {
    await sampleChats(people, photos);
    const phone = await start();
    await phone.menu(phone.button(/^Mei/));
    await phone.see("list-menu");
    await phone.tap("Mute", "8 hours");
    await phone.menu(phone.button(/^Mei, Muted/), "Archive", /^Archived/);
    await until(() => ana.client.direct(mei.id).kept.archived);
    await phone.see("archive");
    await phone.menu(phone.button(/^Mei/), "Unarchive");
    await phone.shows("Nothing is archived");
    await phone.tap("Back", /^Lucía/);
    await phone.type("One more thing");
    await phone.tap("Back");
    await phone.button(/^Lucía.*Draft, One more thing/).waitFor();
    await phone.menu(phone.button(/^Tuesday/), "Archive");
    await phone.menu(phone.button(/^Mei/), "Mark as unread");
    await phone.button(/^Mei, Marked as unread/).waitFor();
    await phone.see("list-states");

    await phone.tap("Search");
    await phone.type("zebra", "Search");
    await phone.shows("Nothing found");
    await phone.see("search-empty");
    await phone.type("morning", "Search");
    await phone.button(/At 9:10/).waitFor();
    await phone.see("search");
    await phone.tap(/At 9:10/);
    await phone.inSight(phone.message("At 9:10"));
    await phone.see("search-hit");
    await phone.tap("Back");
    await phone.goOffline();
    await phone.type("book", "Search");
    await phone.shows("Messages on this device");
    await phone.see("search-offline");
    await phone.tap(/Booked/);
    await phone.inSight(phone.message("Booked"));
  },

  async "a send fails, somebody is reported and blocked, and the user signs out"({ ana, omar, start }) {
    await omar.say(ana, "Cheap watches, today only");
    await omar.client.setBlocked(ana.id, true);
    const phone = await start();
    await phone.tap(/^Omar/);
    await phone.write("Never mind");
    await phone.tap("Discard");
    await phone.write("No, thank you");
    await phone.shows("Not sent. One of you has blocked the other.");
    await phone.see("failed");
    await omar.client.setBlocked(ana.id, false);
    await phone.tap("Try again");
    assert.equal((await omar.event(ana, (it) => it.sender_id === ana.id)).content, "No, thank you");

    await phone.tap(/Details$/);
    await phone.see("contact");
    await phone.tap("Block", "Block", "Back");
    await until(() => ana.client.blocks.has(omar.id));
    await phone.menu(phone.message("Cheap watches"), "Report");
    await phone.see("report");
    await phone.tap("Spam");
    await phone.see("report-comment");
    await phone.tap("Send report");
    await phone.shows("The moderators have your report.");
    await phone.see("blocked");
    await phone.tap("Unblock", /Details$/, "Clear the history", "Clear the history", "Back");
    await phone.shows("No messages yet");

    await phone.set({ error: { code: "full" } });
    await phone.see("error");
    await phone.tap("Try again", "Settings");
    await phone.see("settings");
    await phone.role("checkbox", "Show when I am online").click();
    await phone.page.getByRole("checkbox", { checked: false }).waitFor();
    await phone.tap(/^Who may add me/);
    await phone.see("who-adds-me");
    await phone.tap("Nobody");
    await phone.button(/^Who may add me.*Nobody/).waitFor();
    await phone.tap("Sign out", "Sign out");
    await phone.page.waitForFunction(() => document.title === "Sign in");
  },

  async "a sign-out from another device takes the chats off the screen"({ ana, omar, start }) {
    await omar.say(ana, "Hello");
    const phone = await start();
    await phone.menu(phone.button(/^Omar/));
    await ana.client.signOut("everywhere");
    await phone.shows("You are signed out");
    assert.equal(await phone.page.getByText("Omar").count(), 0);
    await phone.see("signed-out");
  },

  async "the app slows, closes and deletes a conversation, and bans the user"({ ana, omar, group, start, t }) {
    if (!process.env.TERTULIA_API_KEY) return t.skip("it needs TERTULIA_API_KEY");
    const club = await group(omar, "Book club", { slow_mode_s: 300 });
    await omar.say(club, "We begin with chapter one.");
    const path = `/conversations/${club.id}`;
    await backEnd("POST", `${path}/messages`, { content: "Be kind, and no spoilers." });
    const phone = await start();
    await phone.tap(/^Book club/);
    for (const text of ["I loved it", "Above all the ending"]) await phone.write(text);
    await phone.shows("it will be sent at");
    await phone.see("slow-mode");
    await phone.tap("Discard");
    await backEnd("PATCH", `${path}/settings`, {
      change: { settings: { closed: true, closed_reason: "This season has ended." } },
    });
    await phone.shows("This season has ended.");
    assert.equal(await phone.role("textbox").count(), 0);
    await phone.see("closed");
    await backEnd("DELETE", path);
    await phone.shows("This chat is not available");
    await phone.see("deleted");
    await backEnd("POST", `/users/${ana.id}/sanctions`, { kind: "sign_in", reason: "Advertising." });
    await phone.shows("Advertising.");
    await phone.see("banned");
  },
};
