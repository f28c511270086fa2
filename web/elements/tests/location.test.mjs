// The files in `located` are a grey gradient, to which ExifTool added 40.41689° N, 3.70346° W and the camera "Pinhole".

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { crc32 } from "node:zlib";

import { withoutLocation } from "../model/location.js";

const read = (name) => readFileSync(new URL(`located/${name}`, import.meta.url));
const erased = async (bytes, type = "image/jpeg") =>
  Buffer.from(await (await withoutLocation(new Blob([bytes], { type }))).arrayBuffer());

/** 40/1 degrees and 25/1 minutes. */
const RATIONALS = Buffer.from("00000028000000010000001900000001", "hex");
const LATITUDES = { exif: [RATIONALS, Buffer.from(RATIONALS).swap32()], xmp: ["40,25."], video: ["+40.41"] };
const locationsIn = (bytes) =>
  Object.keys(LATITUDES).filter((it) => LATITUDES[it].some((form) => bytes.includes(form)));

for (const name of ["photo.jpg", "photo.png", "photo.webp", "photo.heic"]) {
  test(`${name} loses its coordinates, and keeps its other metadata`, async () => {
    const [before, after] = [read(name), await erased(read(name))];
    assert.deepEqual([locationsIn(before), locationsIn(after)], [["exif", "xmp"], []]);
    assert.equal(after.length, before.length);
    assert.ok(after.includes("Pinhole"));
  });

  test(`${name} is accepted when it is cut off anywhere`, async () => {
    const whole = read(name);
    for (let length = 0; length < whole.length; length++)
      assert.equal((await erased(whole.subarray(0, length))).length, length);
  });
}

test("a PNG file's checksums stay valid", async () => {
  const png = await erased(read("photo.png"), "image/png");
  for (const type of ["eXIf", "iTXt"]) {
    const start = png.indexOf(type);
    const end = start + type.length + png.readUInt32BE(start - 4);
    assert.equal(png.readUInt32BE(end), crc32(png.subarray(start, end)), type);
  }
});

test("a video loses its coordinates, also at the end of a motion photo", async () => {
  const [photo, video] = [read("photo.jpg"), read("video.mp4")];
  const after = await erased(video, "video/mp4");
  assert.deepEqual([locationsIn(video), locationsIn(after), after.length], [["video"], [], video.length]);
  assert.deepEqual(await erased(Buffer.concat([photo, video])), Buffer.concat([await erased(photo), after]));
});

test("an archive of photos, and pixels that look like Exif, stay as they are", async () => {
  assert.deepEqual(await erased(read("photo.jpg"), "application/zip"), read("photo.jpg"));
  const pixels = Buffer.from("II*\0\b\0\0\0\x03\0MM\0*".repeat(100));
  assert.deepEqual(await erased(pixels), pixels);
});
