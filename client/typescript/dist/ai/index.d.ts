export { TertuliaTransport } from "./transport.js";
