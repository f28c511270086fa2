// The C interface of client/web-encryption/wasm. Both functions may be called on any thread.

#ifndef TERTULIA_VODOZEMAC_H
#define TERTULIA_VODOZEMAC_H

// Takes a request as JSON in UTF-8, and returns the result in the same way. It never returns NULL.
char *tertulia_vodozemac_call(const char *request);

// Wipes and frees a result.
void tertulia_vodozemac_free(char *result);

#endif
