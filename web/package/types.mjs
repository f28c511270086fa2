// The package's type declarations: those of its exports, and its tags and events for the DOM and for React.

import { join, posix } from "node:path";

// This is TypeScript 6. Version 7 drops the descriptions of `@typedef` and `@overload` from the declarations that it writes.
import ts from "typescript";

import { elements, SOURCE } from "./manifest.mjs";

/** Matches the type `Encryption`. Its package is optional, so the declarations use the client's interface instead. */
const ENCRYPTION_TYPE = /^export type Encryption = .*$/m;

const events = new Map(elements.flatMap((it) => it.events ?? []).map((it) => [it.name, it]));

const DOM_TYPES = `
import type { ConversationInfo } from "tertulia-client/views";

export interface TertuliaElements {
${elements.map((it) => `    /** ${it.description} */\n    "${it.tagName}": ${it.name};`).join("\n")}
}
export interface TertuliaEvents {
${[...events.values()].map((it) => `    /** ${it.description} */\n    "${it.name}": ${it.type?.text};`).join("\n")}
}
declare global {
    interface HTMLElementTagNameMap extends TertuliaElements {}
    interface GlobalEventHandlersEventMap extends TertuliaEvents {}
}
`;

/** React would take the option `onSignIn` for an event handler. */
const REACT_TYPES = `import type { DetailedHTMLProps, HTMLAttributes } from "react";
import type { TertuliaElements, TertuliaEvents } from "./index.js";

type Handlers = { [Name in keyof TertuliaEvents as \`on\${Name}\`]?: (event: TertuliaEvents[Name]) => void };
type Props<Element> = DetailedHTMLProps<HTMLAttributes<Element>, Element> & Handlers &
    Partial<Omit<Element, keyof HTMLElement | "onSignIn">>;
type Tags = { [Tag in keyof TertuliaElements]: Props<TertuliaElements[Tag]> };

declare module "react" {
    namespace JSX {
        interface IntrinsicElements extends Tags {}
    }
}
`;

/** Texts by their path. Only modules that the public types refer to are included. */
export function declarationFiles() {
  const { config } = ts.readConfigFile(join(SOURCE, "tsconfig.json"), ts.sys.readFile);
  const overrides = { noEmit: false, declaration: true, emitDeclarationOnly: true };
  const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, SOURCE, overrides);
  const program = ts.createProgram(fileNames, options);
  const files = new Map([["react.d.ts", REACT_TYPES]]);
  const paths = new Set(["index.js"]);
  for (const path of paths) {
    const text = declarationOf(program, path)
      .replace(/"[./]+\/tertulia-client\//g, '"tertulia-client/dist/')
      .replace(ENCRYPTION_TYPE, 'export type Encryption = import("tertulia-client").EncryptionHook;');
    files.set(path.replace(/\.js$/, ".d.ts"), path === "index.js" ? text + DOM_TYPES : text);
    for (const { fileName } of ts.preProcessFile(text).importedFiles)
      if (fileName.startsWith(".")) paths.add(posix.join(path, "..", fileName));
  }
  return files;
}

/**
 * @param {ts.Program} program
 * @param {string} path
 */
function declarationOf(program, path) {
  let declaration = "";
  const { diagnostics } = program.emit(program.getSourceFile(join(SOURCE, path)), (_, text) => (declaration = text));
  if (diagnostics.length > 0) throw new Error(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
  return declaration;
}
