// For apps with an interface of their own on the AI SDK. Nothing here imports the SDK.

export { TertuliaTransport } from "./transport.js";
