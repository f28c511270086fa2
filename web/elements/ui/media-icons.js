// Icons for sound, video, polls, places and hearts. The phone's screens copy `icons.js`, and have their own of these.

import { icon } from "./icons.js";

export const microphone = () => icon("M9 6a3 3 0 0 1 6 0v5.5a3 3 0 0 1-6 0zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v3");
export const play = () => icon("M8.5 5.5v13l10-6.5z");
export const pause = () => icon("M9 6v12M15 6v12");
export const poll = () => icon("M6 20v-8M12 20V4M18 20V9");
export const place = () =>
  icon(
    "M12 21c4.3-4.2 6.5-7.8 6.5-11a6.5 6.5 0 0 0-13 0c0 3.2 2.2 6.8 6.5 11zM12 7.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5z",
  );
export const heart = () =>
  icon("M12 20c-5.5-3.8-8.5-7-8.5-10.6A4.6 4.6 0 0 1 12 7a4.6 4.6 0 0 1 8.5 2.4c0 3.6-3 6.8-8.5 10.6z");
