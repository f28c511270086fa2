// Stands in for the shop and its payment service, which pays once for each idempotency key. A refund is a file in REFUNDS.

import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

export const STAFF = ["clara"];
const { REFUNDS = join(import.meta.dirname, "refunds"), PAYMENT_MS = 1500 } = process.env;

/**
 * @param {string} customer
 * @param {number} order
 * @param {string} idempotencyKey
 */
export async function refund(customer, order, idempotencyKey) {
  await mkdir(REFUNDS, { recursive: true });
  await writeFile(join(REFUNDS, idempotencyKey), JSON.stringify({ customer, order }));
  await sleep(Number(PAYMENT_MS));
  return { order, refunded: true };
}
