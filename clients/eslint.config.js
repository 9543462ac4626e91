// Run from the root of the repository, by make lint-clients.
'use strict';
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  { ignores: ['**/node_modules/'] },
  js.configs.recommended,
  {
    languageOptions: { sourceType: 'commonjs', globals: globals.node },
    rules: {
      eqeqeq: 'error',
      'max-len': ['error', 140],
      'no-shadow': 'error',
      'no-throw-literal': 'error',
      'no-unused-vars': ['error', { argsIgnorePattern: '^_$' }],
      'no-var': 'error',
      'prefer-const': 'error',
      semi: 'error',
      strict: 'error',
    },
  },
  { files: ['examples/shop/page/*.js'], languageOptions: { sourceType: 'module', globals: globals.browser } },
];
