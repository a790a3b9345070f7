// A stand-in for npm's registry on a loopback address. It offers the packages that are installed
// for the examples, and notes each name that it is asked for.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const EXAMPLES = fileURLToPath(new URL('../../../tools/examples', import.meta.url));

const readJson = (...path) => JSON.parse(readFileSync(join(EXAMPLES, ...path), 'utf8'));

export class Registry {
  url;
  asked = new Set();
  #server = http.createServer((request, response) => this.#answer(request, response));
  #folders = Object.entries(readJson('package-lock.json').packages)
    .filter(([folder, { link }]) => folder.includes('node_modules/') && !link)
    .map(([folder]) => folder);

  static async start() {
    const registry = new Registry();
    await once(registry.#server.listen(0, '127.0.0.1'), 'listening');
    registry.url = `http://127.0.0.1:${registry.#server.address().port}`;
    return registry;
  }

  // GET /NAME lists the versions of a package, and GET /NAME/-/NUMBER is the archive of one.
  #answer(request, response) {
    const [name, number] = decodeURIComponent(request.url.slice(1)).split('/-/');
    this.asked.add(name);
    if (number !== undefined) {
      response.end(execFileSync('tar', ['-c', '--exclude=node_modules', '--transform=s/^./package/',
        '-C', join(EXAMPLES, this.#folders[Number(number)]), '.'], { maxBuffer: 2 ** 28 }));
      return;
    }
    const versions = {};
    this.#folders.forEach((folder, at) => {
      if (!folder.endsWith(`node_modules/${name}`)) return;
      const manifest = readJson(folder, 'package.json');
      const tarball = `${this.url}/${name}/-/${at}`;
      versions[manifest.version] = { ...manifest, dist: { tarball } };
    });
    response.writeHead(Object.keys(versions).length ? 200 : 404);
    response.end(JSON.stringify({ name, versions, 'dist-tags': {} }));
  }

  stop() {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
