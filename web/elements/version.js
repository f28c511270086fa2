/** What the page tells the router in `hello`: `router.min_client_version.web` is compared with it. */
export const VERSION = "2.0";
