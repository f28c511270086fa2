// Scenes with voice messages, videos, link cards and banners.

import assert from "node:assert/strict";

import { asFile, until } from "./people.mjs";

export const scenes = {
  async "voice messages are recorded, cancelled and sent offline, and play one at a time"({ ana, omar, start }) {
    await omar.say(ana, "How does it go?");
    const phone = await start();
    await phone.tap(/^Omar/);
    await phone.holdToRecord("0:01");
    await phone.see("recording-held");
    await phone.page.mouse.move(100, 800, { steps: 4 });
    await phone.page.mouse.up();
    await phone.page.getByRole("timer").waitFor({ state: "detached" });

    await phone.holdToRecord(/0:0[6-9]/);
    await phone.page.mouse.up();
    const first = await omar.event(ana, (it) => it.sender_id === ana.id);
    assert.ok(first.attachments[0].duration_ms >= 6000, "the cancelled one was not sent");
    assert.ok(new Set(Buffer.from(first.media[0].waveform, "base64")).size > 1, "the waveform has the beeps");

    const play = phone.button(/^Play, Voice message/);
    await play.waitFor();
    await phone.goOffline();
    await phone.tap("Record a voice message");
    await phone.page
      .getByRole("timer")
      .getByText(/0:0[3-9]/)
      .waitFor();
    await phone.see("recording-free");
    await phone.tap("Send");
    await phone.button("Cancel sending").waitFor();
    await phone.see("voice-offline");
    await phone.goOnline();
    await omar.event(ana, (it) => it.media && it.seq > first.seq);

    await play.nth(1).click();
    await phone.plays("audio");
    await phone.role("slider", "Position").first().click();
    await phone.plays("audio", 2.9);
    await phone.tap(/^Pause/, "Speed, 1×");
    await phone.button("Speed, 1.5×").waitFor();
    await phone.see("voice");
    await play.first().click();
    await phone.page.waitForFunction(() => [...globalThis.players].some((it) => it.playbackRate === 1.5));

    for (const interrupt of [() => play.first().click(), () => phone.tap(/Details$/, "Back")]) {
      await phone.tap("Record a voice message");
      await phone.page.getByRole("timer").getByText("0:01").waitFor();
      await interrupt();
      await phone.button(/^Remove voice/).waitFor();
      await phone.see("recording-interrupted");
      await phone.tap(/^Remove voice/);
    }
  },

  async "a video is sent with its thumbnail, plays, and is in the gallery"({ ana, omar, photos, video, start }) {
    await omar.say(ana, { content: "The lake last year", files: photos.map(asFile) });
    const tickets = { name: "Tickets.pdf", content_type: "application/pdf", source: Buffer.alloc(52_000) };
    await omar.say(ana, { files: [tickets] });
    const phone = await start();
    await phone.tap(/^Omar/);
    await phone.attach("Photos", video);
    await phone.see("tray-video");
    await phone.tap("Send");
    const { attachments, media } = await omar.event(ana, (it) => it.sender_id === ana.id);
    assert.deepEqual(
      [attachments.map((it) => it.content_type), media[1]],
      [["video/webm", "image/jpeg"], { thumbnail_of: 0 }],
    );
    await phone.photosLoaded(3);
    await phone.see("video");
    await phone.tap(/^Video/);
    await phone.plays("video");
    await phone.see("video-playing");
    await phone.tap("Previous");
    await phone.shows("2 of 3");
    await phone.tap("Close", /Details$/, "Photos, videos and files");
    await phone
      .button(/^Video/)
      .last()
      .waitFor();
    await phone.photosLoaded(6);
    await phone.see("gallery");
    await phone.tap("Files");
    await phone.shows("Tickets.pdf");
    await phone.see("gallery-files");
  },

  async "a link gets a card that shows its real host, and a refused file says why"({ ana, omar, photos, start }) {
    const link = { url: "https://other.example/login", title: "bank.example: log in", picture: asFile(photos[0]) };
    await omar.say(ana, { content: "It is 2*3*1.5 m, see https://other.example/login", link });
    const phone = await start();
    await phone.page.evaluate(() => {
      globalThis.linkPreview = () => ({ title: "The way to the lake", description: "Three hours from the station" });
    });
    await phone.tap(/^Omar, .*It is 2\*3\*1.5 m/);
    await phone.role("link", "Link, other.example, bank.example: log in").waitFor();
    await phone.type("Here: https://example.org/map");
    await phone.button("Remove Link").waitFor();
    await phone.see("link-draft");
    await phone.tap("Send");
    assert.equal((await omar.event(ana, (it) => it.sender_id === ana.id)).link.url, "https://example.org/map");

    const [chooser] = await Promise.all([phone.page.waitForEvent("filechooser"), phone.tap("Attach", "File")]);
    await chooser.setFiles({ name: "setup.exe", mimeType: "application/x-msdownload", buffer: Buffer.alloc(10) });
    await phone.shows("This type of file is not allowed.");
    await phone.see("link-cards");
  },

  async "a message in another chat shows a banner, and an admin bans and lifts"({ ana, omar, mei, group, start }) {
    const club = await group(ana, "Book club");
    await omar.say(club, "Chapter one");
    const phone = await start();
    await phone.set({ banners: true });
    await phone.tap(/^Book club/, /Details$/, "Omar", "Ban from the group", "Ban from the group");
    await until(() => !omar.client.conversation(club.id).isMember);
    await phone.tap("Banned people");
    await phone.role("dialog", "Banned people").getByText("Omar").waitFor();
    await phone.see("bans");
    await phone.tap("Omar", "Lift the ban");
    await mei.event(club, (it) => it.changed?.includes("bans"));

    await mei.say(ana, "Do you still have my **tent**?");
    const banner = phone.page.getByRole("alert").getByRole("button", { name: /Mei\s*Do you still have my tent/ });
    await banner.click();
    await phone.inSight(phone.message("tent"));
    await omar.say(ana, "Why was I banned?");
    await phone.page.getByRole("alert").getByText("Why was I banned?").waitFor();
    await phone.see("banner");
  },
};
