// Checks the types of the packages and the Expo examples, and that no promise is dropped. An Expo library can make a
// function asynchronous without causing a type error. Both checks share one compilation. It needs tests/lint installed.
//
//   node tests/check-types.mjs [WORKSPACE]

import { createRequire } from "node:module";
import { join, resolve } from "node:path";

const require = createRequire(new URL("../../../tests/lint/", import.meta.url));
const [ts, { Linter }, { parser, plugin }] = ["typescript", "eslint", "typescript-eslint"].map((it) => require(it));

const workspace = resolve(process.argv[2] ?? join(import.meta.dirname, ".."));
const root = join(workspace, "../..");
const rules = {
  "@typescript-eslint/no-floating-promises": "error",
  // Finds a promise that is returned where `void` is expected, or used as a condition. JSX handlers may return one.
  "@typescript-eslint/no-misused-promises": ["error", { checksVoidReturn: { attributes: false } }],
};
const host = { getCanonicalFileName: (name) => name, getCurrentDirectory: () => root, getNewLine: () => "\n" };

/** The examples get their libraries from the workspace. The path `*` does that for editors, but ignores a package's `exports`. */
function compile(fileNames, { paths, ...others }) {
  const options = {
    ...others,
    paths: Object.fromEntries(Object.entries(paths ?? {}).filter(([name]) => name !== "*")),
  };
  const compiler = ts.createCompilerHost(options);
  const cache = ts.createModuleResolutionCache(root, host.getCanonicalFileName, options);
  compiler.resolveModuleNameLiterals = (literals, from, _, __, file) =>
    literals.map((literal) => {
      const isBorrowed = !literal.text.startsWith(".") && !from.startsWith(workspace);
      const mode = ts.getModeForUsageLocation(file, literal, options);
      const origin = isBorrowed ? join(workspace, "index.ts") : from;
      return ts.resolveModuleName(literal.text, origin, options, compiler, cache, undefined, mode);
    });
  return ts.createProgram(fileNames, options, compiler);
}

function* problemsOf(project) {
  const folder = join(workspace, project);
  const { config, error } = ts.readConfigFile(join(folder, "tsconfig.json"), ts.sys.readFile);
  if (error) return yield ts.formatDiagnostic(error, host);
  const { fileNames, options, errors } = ts.parseJsonConfigFileContent(config, ts.sys, folder, { noEmit: true });
  const program = compile(fileNames, options);
  const files = fileNames.map((name) => program.getSourceFile(name));
  const diagnostics = [
    ...errors,
    ...program.getOptionsDiagnostics(),
    ...program.getGlobalDiagnostics(),
    ...files.flatMap((file) => [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
      ...program.getDeclarationDiagnostics(file),
    ]),
  ];
  for (const diagnostic of diagnostics) yield ts.formatDiagnostic(diagnostic, host);

  const linter = new Linter({ cwd: root });
  const settings = {
    files: ["**/*.{ts,tsx}"],
    languageOptions: { parser, parserOptions: { programs: [program], tsconfigRootDir: root } },
    plugins: { "@typescript-eslint": plugin },
    rules,
  };
  for (const { fileName, text } of files.filter((it) => /\.tsx?$/.test(it.fileName))) {
    for (const { line, column, message } of linter.verify(text, settings, {
      filename: fileName,
      allowInlineConfig: false,
    }))
      yield `${fileName.slice(root.length + 1)}(${line},${column}): ${message}\n`;
  }
}

for (const problem of ["hooks", "native"].flatMap((project) => [...problemsOf(project)])) {
  process.stderr.write(problem);
  process.exitCode = 1;
}
