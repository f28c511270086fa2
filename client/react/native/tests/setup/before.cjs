// Saved before jest-expo replaces it with a mock of Expo's native one.
globalThis.nodeFetch = globalThis.fetch;
