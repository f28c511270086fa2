// Icons for sound and video. The phone's screens copy `icons.js`, and have their own of these.

import { icon } from "./icons.js";

export const microphone = () => icon("M9 6a3 3 0 0 1 6 0v5.5a3 3 0 0 1-6 0zM5.5 11.5a6.5 6.5 0 0 0 13 0M12 18v3");
export const play = () => icon("M8.5 5.5v13l10-6.5z");
export const pause = () => icon("M9 6v12M15 6v12");
