/** The files that `index.css` imports, as one text. The router's build and the npm build generate `sheet.js`. */
declare const css: string;
export default css;
