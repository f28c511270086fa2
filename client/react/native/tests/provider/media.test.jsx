import { phone, PLACEHOLDER } from "./phone";

import { beforeEach, expect, jest, test } from "@jest/globals";
import fs from "node:fs";
import { fileURLToPath } from "node:url";
import { Platform } from "react-native";

import { expoFiles } from "../../src/provider/expo/files";
import { installed } from "../../src/provider/expo/installed";
import { mount } from "./mount";
import { offlineAna } from "./offline";

let ana;
beforeEach(() => void (ana = offlineAna()));

const bytesOf = ({ uri }) => fs.readFileSync(fileURLToPath(uri));
/** Sends a picked file, and returns the client's copy of it. */
const sentCopy = async (client, file) => (await client.send(client.direct("bruno"), { files: [file] })).uploads[0];

function box(type, ...parts) {
  const body = Buffer.concat(parts.map((it) => Buffer.from(it, "latin1")));
  const header = Buffer.from(`size${type}`, "latin1");
  header.writeUInt32BE(8 + body.length);
  return Buffer.concat([header, body]);
}

test("photos are scaled down, and no copy with the location stays", async () => {
  const { native } = await mount(ana);
  phone.photos = [
    { fileName: "IMG.1.HEIC", mimeType: "image/heic", width: 3024, height: 4032, pixels: "a", gps: "40.4N" },
    { fileName: null, mimeType: "image/png", width: 9000, height: 1, pixels: "b" },
    { fileName: "small", width: 30, height: 20, pixels: "c", gps: "40.4N" },
    { fileName: "cat.gif", mimeType: "image/gif", width: 3000, height: 20 },
  ];
  expect(await native.pickPhotos()).toMatchObject([
    { name: "IMG.1.jpg", content_type: "image/jpeg", width: 1536, height: 2048, placeholder: PLACEHOLDER },
    { name: "photo.png", content_type: "image/png", width: 2048, height: 1 },
    { name: "small.jpg", width: 30, height: 20 },
    { name: "cat.gif", content_type: "image/gif", width: 3000 },
  ]);
  phone.photos = [{ gps: "40.4N" }];
  await expect(native.pickPhotos()).rejects.toMatchObject({ code: "unreadable_photo" });
  expect(phone.filesWith("40.4N")).toEqual([]);
  phone.photos = null;
  expect(await native.pickPhotos()).toEqual([]);
  await expect(native.takePhoto()).rejects.toMatchObject({ code: "permission_denied" });
});

test.each([
  ["Año 2026 (1).pdf", "Año 2026 (1).pdf"],
  ["../../a%2Fb#.db", "_.._a_2Fb_.db"],
  ["..", "file"],
  [`${"字".repeat(200)}.txt`, `${"字".repeat(56)}.txt`],
])("a shared file's name cannot escape its folder (%#)", async (name, shared) => {
  const { native } = await mount(ana);
  fs.writeFileSync(`${phone.root}/received`, "bytes");
  await native.shareFile({ uri: `file://${phone.root}/received`, name });
  expect(phone.shared).toBe(`cache/tertulia-temporary/shared/${shared}`);
});

test("a shared file keeps its extension, whatever its type", async () => {
  const { native } = await mount(ana);
  fs.writeFileSync(`${phone.root}/received`, "bytes");
  await native.shareFile({ uri: `file://${phone.root}/received`, name: "lake.jpg", content_type: "image/jpeg" });
  expect(phone.shared).toBe("cache/tertulia-temporary/shared/lake.jpg");
});

test("the image cache gets nothing larger than a placeholder", async () => {
  const { native } = await mount(ana);
  phone.photos = [{ width: 4000, height: 3000, pixels: "a private moment" }];
  await native.pickPhotos();
  expect(phone.imageCache).toMatchObject([{ width: 16, height: 12 }]);
  expect(phone.filesWith("a private moment")).toHaveLength(1);
});

const webp = (chunk, body) => `RIFFsizeWEBP${chunk}size${body}`;

test.each([
  ["an animated WebP", "image/webp", webp("VP8X", "\x12"), "image/webp", true],
  ["a transparent WebP", "image/webp", webp("VP8X", "\x10"), "image/png", false],
  ["a transparent lossless WebP", "image/webp", webp("VP8L", "/\0\0\0\x10"), "image/png", false],
  ["an opaque WebP", "image/webp", webp("VP8X", "\x08"), "image/jpeg", false],
  ["an animated PNG", "image/png", "\x89PNG IHDR acTL IDAT", "image/png", true],
  ["a still PNG", "image/png", "\x89PNG IHDR IDAT acTL", "image/png", false],
  ["a transparent HEIC", "image/heic", "sizeftypheic urn:mpeg:hevc:2015:auxid:1", "image/png", false],
  ["a HEIC with a depth map", "image/heic", "sizeftypheic urn:mpeg:hevc:2015:auxid:2", "image/jpeg", false],
])("a sticker keeps its motion and transparency: %s", async (_, mimeType, head, sentAs, isUnchanged) => {
  const { native } = await mount(ana);
  phone.photos = [{ mimeType, head, width: 512, height: 512, pixels: "a cat", extra: "as picked" }];
  const [file] = await native.pickPhotos();
  expect([file.content_type, bytesOf(file).includes("as picked")]).toEqual([sentAs, isUnchanged]);
});

const VIDEO = Buffer.concat([
  box("ftyp", "qt  "),
  box("mdat", "the frames mention udta"),
  box(
    "moov",
    box("trak", box("uuid", "spherical"), box("udta", box("loci", "48.85N"))),
    box("udta", box("\xa9xyz", "48.85N")),
    box("meta", "com.apple.quicktime.location.ISO6709 48.85N"),
  ),
  box("uuid", "<xmp>48.85N</xmp>"),
]);
const video = { type: "video", bytes: VIDEO, width: 1080, height: 1920, duration: 2500.4, fileSize: VIDEO.length };

test("a video gets its size, duration and thumbnail, and is sent without its coordinates", async () => {
  const { client, native } = await mount(ana);
  phone.photos = [
    { ...video, fileName: "IMG_1.mp4", mimeType: "video/mp4" },
    { width: 3, height: 2, pixels: "a" },
  ];
  const [file, photo] = await native.pickMedia();
  expect(file).toMatchObject({ name: "IMG_1.mp4", content_type: "video/mp4", size: VIDEO.length, duration_ms: 2500 });
  expect([file.width, file.height, photo.content_type]).toEqual([1080, 1920, "image/jpeg"]);
  expect(file.thumbnail).toMatchObject({ name: "IMG_1.jpg", width: 405, height: 720, placeholder: PLACEHOLDER });
  const sent = bytesOf(await sentCopy(client, file));
  expect([sent.length, sent.includes("48.85N")]).toEqual([VIDEO.length, false]);
  for (const part of ["the frames mention udta", "spherical"]) expect(sent.indexOf(part)).toBe(VIDEO.indexOf(part));
});

test("recording a video needs camera permission, and works without a thumbnail", async () => {
  const { native } = await mount(ana);
  await expect(native.recordVideo()).rejects.toMatchObject({ code: "permission_denied" });
  phone.mayUseCamera = true;
  phone.photos = [{ ...video, bytes: Buffer.from("not a video"), mimeType: "video/quicktime" }];
  const [file] = await native.recordVideo();
  expect([file.name, file.thumbnail, String(bytesOf(file))]).toEqual(["video.mov", undefined, "not a video"]);
});

test("a video whose location cannot be erased is not sent", async () => {
  const { client, native } = await mount(ana);
  const damaged = { ...video, bytes: Buffer.from(VIDEO).fill(1, VIDEO.indexOf("moov"), VIDEO.indexOf("trak")) };
  phone.photos = [damaged, video];
  const files = await native.pickMedia();
  await expect(sentCopy(client, files[0])).rejects.toMatchObject({ code: "location_not_erased" });
  phone.isDiskFull = true;
  await expect(sentCopy(client, files[1])).rejects.toMatchObject({ code: "location_not_erased" });
  expect([client.unsent, phone.filesWith("48.85N").filter((it) => it.includes(ana.storage.name))]).toEqual([[], []]);
});

test("an animation and a file are sent without their location, and the user's own file keeps it", async () => {
  Platform.OS = "android";
  const { client, native } = await mount(ana);
  phone.photos = [{ head: webp("VP8X", "\x12 <exif:GPSLatitude>48,51N<"), width: 512, height: 512, pixels: "a cat" }];
  phone.document = "holiday";
  fs.writeFileSync(`${phone.root}/holiday`, VIDEO);
  const [[animation], [file]] = [await native.pickPhotos(), await native.pickFiles()];
  expect(String(bytesOf(await sentCopy(client, animation)))).toContain("<exif:GPSLatitude>00,00N<");
  const sent = bytesOf(await sentCopy(client, file));
  expect([sent.length, sent.includes("48.85N")]).toEqual([VIDEO.length, false]);
  expect(fs.readFileSync(`${phone.root}/holiday`)).toEqual(VIDEO);
  fs.rmSync(`${phone.root}/holiday`);
});

test("a file's bytes are written by the time that the store's `keep` resolves", async () => {
  const store = expoFiles(installed.fileSystem, "kept");
  await store.keep("encrypted", Uint8Array.of(1, 2));
  expect([...(await store.read("encrypted"))]).toEqual([1, 2]);
  await store.keepPrivately("decrypted", Uint8Array.of(3));
  expect([...bytesOf({ uri: await store.uri("decrypted") })]).toEqual([3]);
});

test("a recording moves to the folder that a sign-out empties", async () => {
  const { native } = await mount(ana);
  fs.writeFileSync(`${phone.root}/cache/recording.m4a`, "my voice");
  await native.adoptFile(`file://${phone.root}/cache/recording.m4a`);
  expect(phone.filesWith("my voice")).toEqual([expect.stringMatching(/^cache\/tertulia-temporary\/.*\.m4a$/)]);
});

const SHARED = "cache/tertulia-temporary/shared/lease.pdf";

test.each([
  ["ios", () => `file://${phone.root}/${SHARED}`],
  ["android", () => ({ data: `content://app${phone.root}/${SHARED}`, type: "application/pdf", flags: 1 })],
])("a file opens in a viewer, or else in the share sheet (%s)", async (os, expected) => {
  Platform.OS = os;
  // The libraries were loaded for iOS.
  installed.intentLauncher = jest.requireMock("expo-intent-launcher");
  const { native } = await mount(ana);
  fs.writeFileSync(`${phone.root}/received`, "bytes");
  const file = { uri: `file://${phone.root}/received`, name: "lease.pdf", content_type: "application/pdf" };
  await native.openFile(file);
  expect([phone.viewed, phone.shared]).toEqual([expected(), null]);
  phone.hasViewer = false;
  await native.openFile(file);
  expect(phone.shared).toBe(SHARED);
});
