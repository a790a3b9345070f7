// Rules for JavaScript and TypeScript. Files below src/ run in browsers, except the packages in
// src/js. All others run in Node.

const js = require('@eslint/js');
const globals = require('globals');
const typescript = require('typescript-eslint');

const SCRIPTS = ['**/*.js', '**/*.mjs', '**/*.cjs', '**/!(*.*)'];
const TYPED = ['**/*.ts', '**/*.mts', '**/*.cts'];
const BROWSER = ['src/*', 'src/!(js)/**'];

const named = { argsIgnorePattern: '^_', varsIgnorePattern: '^_' };

module.exports = [
  { files: SCRIPTS, ...js.configs.recommended },
  ...typescript.configs.recommended.map((each) => ({ ...each, files: TYPED })),
  { files: BROWSER, languageOptions: { globals: globals.browser } },
  { ignores: BROWSER, languageOptions: { globals: globals.nodeBuiltin } },
  { rules: { 'eqeqeq': 'error', 'no-var': 'error', 'prefer-const': 'error' } },
  { files: SCRIPTS, rules: { 'no-unused-vars': ['error', named] } },
  { files: TYPED, rules: { '@typescript-eslint/no-unused-vars': ['error', named] } },
];
