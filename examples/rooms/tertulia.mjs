// An app imports these from "tertulia-backend".
import { Tertulia, TokenSigner } from "../../backend/node/src/index.js";

const { TERTULIA_URL = "", TERTULIA_API_KEY = "", TERTULIA_PRIVATE_KEY, TERTULIA_ISSUER } = process.env;
export const chat = new Tertulia({ url: TERTULIA_URL, apiKey: TERTULIA_API_KEY });
export const signer = new TokenSigner({ privateKey: TERTULIA_PRIVATE_KEY, issuer: TERTULIA_ISSUER });
