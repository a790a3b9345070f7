import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const TOP = fileURLToPath(new URL('..', import.meta.url));

test('the TypeScript types fit how the packages are used', () => {
  const { status, stdout } = spawnSync('node_modules/.bin/tsc', { cwd: TOP, encoding: 'utf8' });
  assert.equal(status, 0, stdout);
});
