// Scenes inside a chat.

import assert from "node:assert/strict";
import { PassThrough } from "node:stream";

import { asFile, sampleChats, until } from "./people.mjs";

export const scenes = {
  async "messages are answered, reacted to, edited, pinned, forwarded and deleted"({
    people,
    ana,
    lucia,
    mei,
    photos,
    start,
  }) {
    const { weekend, plan } = await sampleChats(people, photos);
    const phone = await start();
    await phone.button(/^Book club, 1 unread message, You were mentioned, Omar/).waitFor();
    await phone.see("list");
    await phone.tap(/^Weekend/);
    await phone.photosLoaded(2);
    await phone.inSight(phone.message(/^You: Count me in.*Read$/));
    await phone.see("chat");

    await phone.menu(phone.message("Count me in"));
    await phone.shows("Read by Lucía");
    await phone.see("message-menu");
    await phone.tap("Edit");
    await phone.type("Count me in, with cake");
    await phone.see("editing");
    await phone.tap("Save");
    await lucia.event(weekend, (it) => it.kind === "edit" && it.content === "Count me in, with cake");
    await phone.role("checkbox", "😍, 2 reactions").click();
    await lucia.event(weekend, (it) => it.emoji === "😍" && it.sender_id === ana.id);
    await phone.menu(phone.role("checkbox", "😍, 3 reactions"), "Who reacted");
    await phone.role("dialog", "Who reacted").getByText("Mei").waitFor();
    await phone.see("reactors");
    await phone.tap("Close");
    await phone.menu(phone.message("Mei: 🥾"), "More reactions");
    await phone.see("reactions");
    await phone.role("tab", "Food and drink").click();
    await phone.role("checkbox", "🍋").waitFor();
    await phone.type("fire", "Search emoji");
    await phone.role("checkbox", "🚒").waitFor();
    await phone.see("emoji-search");
    await phone.role("checkbox", "🔥").click();
    await lucia.event(weekend, (it) => it.emoji === "🔥");

    await phone.swipe(phone.message("Mei: 🥾"), 160);
    await phone.shows("Replying to Mei");
    await phone.type("New boots, @");
    await phone.button("Mei").waitFor();
    await phone.see("mentioning");
    await phone.tap("Mei", "Send");
    assert.deepEqual((await lucia.event(weekend, (it) => it.reply_to)).mentions, [mei.id]);
    const boots = phone.message(/New boots.*(Sent|Delivered|Read)/);
    await phone.menu(boots, "Pin");
    await phone.button(/^Go to a pinned message: .*New boots/).waitFor();
    await phone.menu(phone.message("with cake"), "Delete");
    await phone.see("confirm");
    await phone.tap("Delete");
    await lucia.event(weekend, (it) => it.kind === "delete");

    await phone.tap("2 replies");
    await phone.write("7:40 it is");
    assert.equal((await lucia.event(weekend, (it) => it.content === "7:40 it is")).thread, plan.id);
    await phone.see("thread");
    await phone.tap("Back");
    await phone.write("See https://example.org/map\n```\n46.55 N, 8.56 E\n```\n> Bring *warm* clothes");
    await lucia.say(weekend, { content: "Thanks @Ana", mentions: [ana.id] });
    await phone.inSight(phone.message("Thanks @Ana"));
    await phone.see("rich-text");
    await phone.menu(boots, "Forward");
    await phone.see("forward");
    await phone.tap("Mei");
    await mei.event(ana, (it) => it.forwarded_from);
    await phone.menu(boots, "Copy text");
    await phone.shows("Copied");
    assert.equal(await phone.page.evaluate(() => navigator.clipboard.readText()), "New boots, @Mei");
  },

  async "photos and files are viewed, sent offline and cancelled"({ ana, omar, photos, start }) {
    const view = await omar.say(ana, { content: "The lake last year", files: photos.map(asFile) });
    const phone = await start();
    const isFile = ({ pathname }) => /attachments|files/.test(pathname);
    await phone.page.route(isFile, (route) => route.abort());
    await phone.tap(/^Omar/);
    const failed = phone.button(/^The photo did not load/);
    await failed.nth(1).waitFor();
    await phone.see("photo-failed");
    await phone.page.unroute(isFile);
    await failed.first().click();
    await phone.tap("Photo, lake-morning.jpg", "Next");
    await phone.shows("2 of 2");
    await phone.photosLoaded(4);
    await phone.see("viewer");
    await omar.client.erase(await omar.open(ana), view);
    await phone.message("Message deleted").waitFor();
    assert.equal(await phone.page.locator("img").count(), 0);

    await phone.tap("Attach");
    await phone.see("attach");
    await phone.tap("Close");
    await phone.goOffline();
    await phone.attach("Photos", ...photos);
    await phone.see("tray");
    await phone.tap(/^Remove lake-dusk/, "Send");
    for (const name of ["Wrong.pdf", "Tickets.pdf"]) {
      await phone.attach("File", { name, mimeType: "application/pdf", buffer: Buffer.alloc(52_000) });
      await phone.tap("Send");
    }
    await phone.page.getByTestId("message").filter({ hasText: "Wrong.pdf" }).getByLabel("Cancel sending").click();
    await phone.write("From the train");
    await phone.inSight(phone.message(/From the train.*Waiting to be sent/));
    await phone.see("offline");
    await phone.goOnline();
    await omar.event(ana, (it) => it.content === "From the train");
    const got = omar.client.shown.log.events.filter((it) => it.sender_id === ana.id);
    assert.deepEqual(
      got.map((it) => it.content ?? it.attachments.map(({ name }) => name).join()),
      ["lake-morning.jpg", "Tickets.pdf", "From the train"],
    );
    await phone.message(/From the train.*Delivered/).waitFor();
    await phone.see("files");
    const [download] = await Promise.all([phone.page.waitForEvent("download"), phone.tap(/^File, Tickets/)]);
    assert.equal(download.suggestedFilename(), "Tickets.pdf");
  },

  async "the list stays in place while older pages load and new messages come"({ ana, omar, group, start }) {
    const club = await group(omar, "Book club");
    const chapter = (number) => `Chapter ${number}.${" It goes on for a while.".repeat(number % 4)}`;
    const first = await omar.say(club, "The preface");
    for (let number = 1; number <= 160; number++) await omar.say(club, chapter(number));
    await ana.say(club, { content: "Read them all", reply_to: first.id });
    const phone = await start();
    await phone.tap(/^Book club/);
    await phone.inSight(phone.message("Read them all"));
    await phone.message("Chapter 155.").waitFor();
    const list = phone.page.getByTestId("messages");

    for (let page = 0; page < 2; page++) {
      let isHeld = false;
      phone.hold("history:page").then(() => (isHeld = true));
      await list.hover();
      while (!isHeld || (await list.evaluate((it) => it.scrollTop)) > 0) {
        await phone.page.mouse.wheel(0, -600);
        await phone.frames(6);
      }
      await phone.see("loading-older");
      // Every frame counts: a jump that is corrected a frame later is still seen.
      const watch = await list.evaluateHandle((element) => {
        const rows = () => [...element.querySelectorAll("[role=group]")];
        const topOf = (row) => Math.round(row?.getBoundingClientRect().top);
        const { ariaLabel } = rows().find((row) => topOf(row) > 200 && topOf(row) < 500);
        const watch = { element, height: element.scrollHeight, tops: new Set() };
        (function look() {
          watch.tops.add(topOf(rows().find((row) => row.ariaLabel === ariaLabel)));
          requestAnimationFrame(look);
        })();
        return watch;
      });
      phone.release();
      await phone.page.waitForFunction(({ element, height }) => element.scrollHeight > height + 1000, watch);
      await omar.say(club, `News ${page}`);
      await phone.shows(new RegExp(`^${page + 1}$`));
      await phone.frames(20);
      const tops = await watch.evaluate((it) => [...it.tops]);
      assert.ok(Math.max(...tops) - Math.min(...tops) <= 1, `a row moved: ${tops}`);
    }
    await phone.tap("Go to the latest message");
    await phone.inSight(phone.message("News 1"));
    await until(() => ana.client.shown.unread === 0);
    // Shrink the viewport, as an on-screen keyboard would.
    await phone.page.setViewportSize({ width: 390, height: 480 });
    await phone.frames();
    await phone.inSight(phone.message("News 1"));
    await phone.tap(/^Omar\s*The preface/);
    await phone.inSight(phone.message("The preface"));
  },

  async "a chat opens at its unread line, and follows typing and a streamed answer"({ ana, mei, start }) {
    await ana.say(mei, "Send me the packing list");
    await mei.writeMany(ana, 70, (number) => `Item ${number}.`);
    const phone = await start({ reducedMotion: "no-preference" });
    await phone.tap(/^Mei, 70 unread/);
    await phone.inSight(phone.role("heading", "New messages"));
    await until(() => ana.client.shown.unread < 70);
    await phone.see("unread");
    assert.ok(ana.client.shown.unread > 40, "only what was on screen is read");
    await phone.type("Is that all?");
    const chat = await mei.open(ana);
    await until(() => mei.client.typing.in(chat.id).length === 1);
    await phone.tap("Send");
    await phone.shows("Your message is below the unread ones");
    await mei.event(ana, (it) => it.content === "Is that all?");
    await phone.inSight(phone.role("heading", "New messages"));
    assert.ok(ana.client.shown.unread > 40, "an answer reads nothing");
    await phone.tap("Go to the latest message");
    await phone.inSight(phone.message("Is that all?"));
    await until(() => ana.client.shown.unread === 0);
    mei.client.typing.tell(chat, true);
    await phone.shows("typing…");
    await phone.see("typing");
    await mei.call("POST", "/v1/dev/login", { name: mei.account.login, bot: true });
    await until(() => mei.client.user.bot);
    const words = new PassThrough({ objectMode: true });
    const written = mei.client.streams.write(chat, words);
    words.write("Almost. The nights are **cold** up there, so");
    await phone.inSight(phone.message(/Almost.*writing…/));
    await phone.see("stream");
    words.end(" bring a hat.");
    await written;
    await phone.inSight(phone.message(/bring a hat., \d/));
  },

  async "it reads in Spanish, from right to left and with large text"({ people, ana, omar, photos, start }) {
    await sampleChats(people, photos);
    await ana.say(omar, "شكراً! متى نلتقي يوم السبت؟");
    const phone = await start();
    await phone.button(/^Weekend/).waitFor();
    const variants = { spanish: { locale: "es" }, rtl: { direction: "rtl" }, large: { theme: { textScale: 2 } } };
    for (const [name, options] of Object.entries(variants)) {
      const [back, close, details] =
        name === "spanish" ? ["Atrás", "Cerrar", /Detalles$/] : ["Back", "Close", /Details$/];
      await phone.set(options);
      await phone.see(`${name}-list`);
      await phone.tap(/^Weekend/);
      await phone.photosLoaded(2);
      await phone.inSight(phone.message("Count me in"));
      await phone.see(`${name}-chat`);
      assert.equal((await phone.button(back).boundingBox()).x > 300, name === "rtl");
      await phone.menu(phone.message("Count me in"));
      await phone.see(`${name}-menu`);
      await phone.tap(close, details);
      await phone.see(`${name}-details`);
      await phone.tap(back, back, name === "rtl" ? /^Omar/ : /^Lucía/);
      await phone.message(/welcome|Booked/).waitFor();
      await phone.see(`${name}-direct`);
      await phone.tap(back);
    }
  },
};
