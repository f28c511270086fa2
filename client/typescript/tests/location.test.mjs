// client/vectors/README.md describes the files in `located`.

import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { crc32, deflateSync } from "node:zlib";

import { memoryFiles } from "../src/files/index.js";
import { locationPatches, withoutLocation } from "../src/location/index.js";
import { ANA } from "./support/events.mjs";
import { restStage } from "./support/rest.mjs";

const FOLDER = new URL("../../vectors/located/", import.meta.url);
const read = (name) => readFileSync(new URL(name, FOLDER));
const erased = async (bytes, type = "") =>
  Buffer.from(await (await withoutLocation(new Blob([bytes], { type }))).arrayBuffer());

/** 40/1 degrees and 25/1 minutes. */
const RATIONALS = Buffer.from("00000028000000010000001900000001", "hex");
const LATITUDES = { exif: [RATIONALS, Buffer.from(RATIONALS).swap32()], xmp: ["40,25."], video: ["+40.41"] };
const locationsIn = (bytes) =>
  Object.keys(LATITUDES).filter((it) => LATITUDES[it].some((form) => bytes.includes(form)));

const joined = (...parts) => Buffer.concat(parts.map((it) => Buffer.from(it, "latin1")));
const numbers = (...values) => Buffer.from(Uint32Array.from(values).buffer).swap32();
const box = (type, ...parts) => joined(numbers(8 + joined(...parts).length), type, ...parts);
const chunk = (type, ...parts) =>
  joined(numbers(joined(...parts).length), type, ...parts, numbers(crc32(joined(type, ...parts))));
const SOUND_TRACK = box("trak", box("mdia", box("minf", box("smhd"))));
const POSITION = box("udta", box("\xa9xyz", "+40.4169-003.7035/"));

for (const name of ["photo.jpg", "photo.png", "photo.webp", "photo.heic"]) {
  test(`${name} loses its coordinates whatever its type, and keeps its other metadata`, async () => {
    const [before, after] = [read(name), await erased(read(name))];
    assert.deepEqual([locationsIn(before), locationsIn(after)], [["exif", "xmp"], []]);
    assert.equal(after.length, before.length);
    assert.ok(after.includes("Pinhole"));
    for (const type of ["image/jpeg", "video/mp4", "application/octet-stream"])
      assert.deepEqual(await erased(before, type), after, type);
  });

  test(`${name} is accepted when it is cut off anywhere after its header`, async () => {
    const whole = read(name);
    for (let length = 12; length < whole.length; length++)
      assert.equal((await erased(whole.subarray(0, length))).length, length);
  });
}

test("each file that is shared with the Rust client loses its coordinates, or is refused", async () => {
  const accepted = readdirSync(new URL("erased", FOLDER));
  for (const name of readdirSync(FOLDER).filter((it) => it !== "erased")) {
    const expected = accepted.includes(name) ? read(`erased/${name}`) : "location_not_erased";
    assert.deepEqual(await erased(read(name)).catch((error) => error.code), expected, name);
  }
});

test("coordinates are found wherever they lie in a large photo", async () => {
  const photo = read("photo.jpg");
  for (let padding = 2 ** 16 - photo.length; padding < 2 ** 16; padding += 7) {
    const large = joined("\xff\xd8\xff", Buffer.alloc(padding, 1), photo);
    assert.deepEqual((await erased(large)).subarray(-photo.length), await erased(photo), `after ${padding} bytes`);
  }
});

test("a PNG file loses the texts that could hide coordinates, and its checksums stay valid", async () => {
  const [png, headerEnd] = [read("photo.png"), 33];
  const hidden = {
    "tEXtRaw profile type exif\0": `\nexif\n16\n${RATIONALS.toString("hex")}\n`,
    "zTXtRaw profile type APP1\0\0": deflateSync(RATIONALS.toString("hex")),
    "iTXtXML:com.adobe.xmp\0\x01\0\0\0": deflateSync("<exif:GPSLatitude>40,25.01N</exif:GPSLatitude>"),
    "tEXtexif:GPSLatitude\0": "40/1, 25/1, 1/1",
  };
  const kept = [chunk("tEXt", "Title\0GPS"), chunk("tEXt", "Raw profile type icc\0colours")];
  const texts = Object.entries(hidden).map(([head, text]) => chunk(head.slice(0, 4), head.slice(4), text));
  const after = await erased(joined(png.subarray(0, headerEnd), ...texts, ...kept, png.subarray(headerEnd)));
  for (const [head, text] of Object.entries(hidden)) assert.ok(!after.includes(text), head);
  for (const text of kept) assert.ok(after.includes(text));
  for (let start = 8, end; start < after.length; start = end + 4) {
    end = start + 8 + after.readUInt32BE(start);
    assert.equal(after.readUInt32BE(end), crc32(after.subarray(start + 4, end)), `the chunk at ${start}`);
  }
});

test("raw photos and JPEG XL lose their coordinates", async () => {
  const gps = joined("\0\x01\0\x02\0\x05", numbers(2, 26, 0), RATIONALS);
  const canon = joined(box("ftyp", "crx \0\0\0\x01crx isom"), box("moov", box("CMT4", "MM\0*", numbers(8), gps)));
  const olympus = Buffer.from("4949524f0800000001002588040001000000160000000100020005000200000024000000", "hex");
  const jpegXl = joined(box("JXL ", "\r\n\x87\n"), box("brob", "Exif", RATIONALS), box("jxlc", "pixels"));
  for (const photo of [canon, joined(olympus, LATITUDES.exif[1]), jpegXl])
    assert.deepEqual([locationsIn(photo), locationsIn(await erased(photo))], [["exif"], []]);
});

test("a video loses its coordinates, also at the end of a motion photo", async () => {
  const [photo, video] = [read("photo.jpg"), read("video.mp4")];
  const after = await erased(video);
  assert.deepEqual([locationsIn(video), locationsIn(after), after.length], [["video"], [], video.length]);
  assert.deepEqual(await erased(joined(photo, video)), joined(await erased(photo), after));
});

test("a video that is cut off or damaged anywhere loses its coordinates, or is refused", async () => {
  const long = joined(numbers(1), "mdat", numbers(0, 22), "frames");
  const video = joined(box("ftyp", "qt  "), long, box("moov", box("mvhd"), box("trak", POSITION), POSITION));
  const outcome = (bytes) => erased(bytes).then(locationsIn, (error) => error.code);
  const outcomes = new Set();
  for (let length = 12; length <= video.length; length++)
    outcomes.add(String(await outcome(video.subarray(0, length))));
  assert.deepEqual([...outcomes], ["location_not_erased", ""]);
  for (const type of ["mdat", "mvhd", "trak", "udta"]) {
    const damaged = Buffer.from(video);
    damaged.writeUInt32BE(2, video.indexOf(type) - 4);
    assert.equal(await outcome(damaged), "location_not_erased", type);
  }
});

test("an action camera's GPS track is erased, and the frames between its samples stay", async () => {
  const head = joined(box("ftyp", "mp41"), box("mdat", "frame+40.41+40.41frame+40.41!frame"));
  const tables = [
    box("stsd", numbers(0, 1), box("gpmd")),
    box("stsz", numbers(0, 0, 3, 6, 6, 7)),
    box("stsc", numbers(0, 2, 1, 2, 1, 2, 1, 1)),
  ];
  for (const offsets of [box("stco", numbers(0, 2, 25, 42)), box("co64", numbers(0, 2, 0, 25, 0, 42))]) {
    const after = await erased(
      joined(head, box("moov", box("trak", box("mdia", box("minf", box("stbl", ...tables, offsets)))))),
    );
    assert.ok(after.includes(`frame${"\0".repeat(12)}frame${"\0".repeat(7)}frame`));
  }
});

test("a converted WebM video and a sound recording lose their coordinates, and music keeps its title", async () => {
  const tag = "\x45\xa3\x88LOCATION\x44\x87\x92+40.4169-003.7035/";
  const webm = await erased(joined("\x1aE\xdf\xa3", tag, Buffer.alloc(3e6), tag));
  assert.deepEqual([locationsIn(webm), webm.includes("+00.0000-000.0000/")], [[], true]);
  const sound = await erased(joined(box("ftyp", "isom"), box("moov", SOUND_TRACK, POSITION, box("meta", "a title"))));
  assert.deepEqual([locationsIn(sound), sound.includes("a title")], [[], true]);
});

test("coordinates of any XMP vocabulary are erased, also in a BigTIFF file", async () => {
  const xmp = (a, b) =>
    `<dwc:decimalLatitude>${a}</dwc:decimalLatitude><a dwc:footprintWKT='POINT(${a})' dwc:verbatimCoordinates='${b}' n='7'/>`;
  const wide = (...values) => numbers(...values.flatMap((it) => [0, it]));
  const directories = joined(wide(1), "\x88\x25\0\x12", wide(1, 44), wide(1), "\0\x02\0\x05", wide(2, 72), RATIONALS);
  const tiff = joined("MM\0+\0\x08\0\0", wide(16), directories);
  const after = await erased(joined(tiff, xmp("47.12", "47 7 N")));
  assert.deepEqual([locationsIn(after), String(after.subarray(tiff.length))], [[], xmp("00.00", "00 0 N")]);
});

test("sound recordings and photos inside videos lose their coordinates", async () => {
  const timelapse = box(
    "moov",
    box("trak", box("mdia", box("minf", box("stbl", box("stsd", numbers(0, 1), box("jpeg")))))),
  );
  for (const file of [
    joined("ID3\x04", "TXXX location\0+40.4169-003.7035/"),
    joined("RIFFsizeWAVE", Buffer.alloc(2e6), "guan", "Loc Position: +40.4169 -3.7035\n"),
    joined("fLaC", read("photo.jpg")),
    joined(box("ftyp", "qt  "), box("mdat", read("photo.jpg")), timelapse),
    read("sound.opus"),
  ]) {
    assert.notDeepEqual(locationsIn(file), []);
    assert.deepEqual(locationsIn(await erased(file)), [], String(file.subarray(0, 8)));
  }
  assert.deepEqual(
    await erased(read("sound.opus")),
    read("erased/sound.opus"),
    "the checksums are those of an encoder",
  );
});

test("the copy keeps the file's name and type, and an argument that is not a file is a TypeError", async () => {
  const copy = await withoutLocation(new File([read("photo.jpg")], "nest.jpg", { type: "image/jpeg" }));
  assert.deepEqual([copy.name, copy.type], ["nest.jpg", "image/jpeg"]);
  await assert.rejects(withoutLocation("a/path"), TypeError);
  await assert.rejects(locationPatches({ read: assert.fail }), TypeError);
});

test("archives, texts and pixels that look like Exif stay as they are", async () => {
  const pixels = joined("\xff\xd8\xff", "II*\0\b\0\0\0\x03\0MM\0*".repeat(100));
  for (const file of [joined("PK\x03\x04", read("photo.jpg")), joined("The free lunch"), joined(""), pixels])
    assert.deepEqual(await erased(file, "image/jpeg"), file);
});

test("a file that cannot be read to its end is refused", async () => {
  const photo = joined(read("photo.jpg"), Buffer.alloc(1e5));
  for (const rest of [() => Promise.reject(new Error("the file has changed")), () => new Uint8Array()]) {
    const source = { size: photo.length, read: (offset, length) => (offset ? rest() : photo.subarray(0, length)) };
    await assert.rejects(locationPatches(source), { code: "file_unreadable" });
  }
});

const sendPhoto = (client, fields) =>
  client.send(client.direct(ANA), { files: [{ name: "beach.jpg", content_type: "image/jpeg", ...fields }] });

for (const [name, store] of [
  ["on disk", {}],
  ["in memory", { ...memoryFiles(), edit: undefined }],
]) {
  test(`send erases the coordinates in its copy ${name}, unless the file has keepLocation`, async (t) => {
    const { open } = await restStage(t);
    const client = await open({ store });
    const source = read("photo.jpg");
    const copiesOf = async ({ uploads }) =>
      Promise.all(
        uploads.map(async ({ id, uri }) => Buffer.from(await (store.read?.(id) ?? readFileSync(new URL(uri))))),
      );
    const thumbnail = { name: "small.jpg", source };
    const clean = await erased(source);
    assert.deepEqual(await copiesOf(await sendPhoto(client, { source, thumbnail })), [clean, clean]);
    assert.deepEqual(await copiesOf(await sendPhoto(client, { source, keepLocation: true })), [read("photo.jpg")]);
  });
}

test("send refuses a file whose coordinates it cannot erase, and keeps no copy", async (t) => {
  const { open, names } = await restStage(t);
  const refusal = { code: "location_not_erased", fileName: "beach.jpg" };
  const damaged = joined(box("ftyp", "qt  "), numbers(2), " +40.41-003.70/");
  await assert.rejects(sendPhoto(await open(), { source: damaged }), refusal);

  const client = await open({ store: { edit: undefined, read: undefined } });
  await assert.rejects(sendPhoto(client, { source: read("photo.jpg") }), refusal);
  assert.deepEqual([names(), client.unsent], [[], []]);
  await sendPhoto(client, { source: Buffer.from("a text"), content_type: "text/plain" });
});
