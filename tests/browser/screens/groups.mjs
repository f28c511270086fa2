// Scenes with what groups need: polls, places and pinned messages.

import assert from "node:assert/strict";

import { sampleChats, until } from "./people.mjs";

export const scenes = {
  async "a poll is asked, answered, pinned and closed, and a place is shared"({ people, lucia, omar, photos, start }) {
    const { weekend } = await sampleChats(people, photos);
    const phone = await start();
    await phone.tap(/^Weekend/, "Attach", "Poll");
    await phone.type("Which train?", "Question");
    await phone.type("7:40, direct", "Option 1");
    await phone.tap("Send");
    await phone.shows("A poll needs a question and at least two options.");
    await phone.type("9:10, with a change", "Option 2");
    await phone.role("textbox", "Option 3").waitFor();
    await phone.see("new-poll");
    await phone.tap("Send");
    const poll = await lucia.event(weekend, (it) => it.custom?.type === "tertulia.poll");
    for (const it of [lucia, omar]) await it.client.react(await it.open(weekend), poll, "1. 7:40, direct");
    await phone.role("radio", "7:40, direct, 2 votes").click();
    await phone.role("radio", "9:10, with a change, 0 votes").click();
    await phone.role("radio", "9:10, with a change, 1 vote").waitFor();
    await phone.role("radio", "7:40, direct, 2 votes").waitFor();
    await phone.tap("Show who voted");
    await phone.shows(/Lucía and Omar|Omar and Lucía/);
    await phone.menu(phone.message("Which train?"), "Pin");

    await phone.tap("Attach", "Place");
    await phone.type("The hut", "Name or address");
    await phone.role("checkbox", "Attach my current position").click();
    await phone.tap("Send");
    const place = await lucia.event(weekend, (it) => it.custom?.type === "tertulia.place");
    assert.equal(place.content, "📍 The hut\nhttps://www.openstreetmap.org/?mlat=46.55000&mlon=8.56000");
    await phone.inSight(phone.role("link", /The hut/));
    await phone.see("poll");
    await phone.set({ direction: "rtl" });
    await phone.see("poll-right-to-left");
    await phone.set({});

    await phone.tap("Pinned messages");
    await phone.button(/^📊 Which train/).waitFor();
    await phone.see("pins");
    await phone.tap(/^📊 Which train/);
    await phone.menu(phone.message("Which train?"), "Close the poll");
    await phone.tap("Close the poll");
    await phone.shows("Closed · 3 people voted");
  },

  async "a menu follows its message, and a group that was left can be deleted"({ people, ana, lucia, start }) {
    const group = await people.group(lucia, "Choir");
    await lucia.say(group, "Welcome");
    const phone = await start();
    await phone.tap(/^Choir/);
    const held = phone.hold("dm:ack");
    await phone.write("Hello");
    await held;
    await phone.menu(phone.message("Hello"));
    assert.equal(await phone.button("Reply").count(), 0);
    phone.release();
    await phone.button("Reply").waitFor();
    await phone.button("Close").click({ position: { x: 10, y: 10 } });

    await lucia.client.groups.remove(await lucia.open(group), [ana.id]);
    await phone.shows("You are no longer in this group.");
    await phone.tap("Back");
    await phone.menu(phone.button(/^Choir/), "Delete the chat");
    await phone.tap("Delete the chat");
    await phone.shows("No chats yet");
    await until(() => ana.client.conversation(group.id).kept.cleared_seq > 0);
  },
};
