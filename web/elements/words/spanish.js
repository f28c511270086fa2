// Loaded only for a Spanish locale.

import phone from "../texts/phone/es.json" with { type: "json" };
import encryption from "../texts/encryption/es.json" with { type: "json" };
import web from "../texts/web/es.json" with { type: "json" };

export const SPANISH = { ...phone, encryption, web };
