// A real Prometheus finds the backends in both ways of the manual, and notices their end.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { PROGRAM, start, until, warningsOf } from '../../testing/cluster.js';
import { Site } from '../site.js';

const UNPACK = fileURLToPath(new URL('../../unpack', import.meta.url));
const ALERTS = fileURLToPath(new URL('../../monitoring/alerts.yml', import.meta.url));

test('Prometheus follows a service', async () => {
  // A download may take longer than a start.
  const unpacked = await promisify(execFile)(UNPACK, ['muster-prometheus', 'prometheus']);
  const root = unpacked.stdout.trim();
  const site = await Site.start();
  let feed;
  let prometheus;
  try {
    const { cluster } = site;
    const [api, web] = [`${cluster.ip(4)}:8500`, `${cluster.ip(4)}:9090`];
    await cluster.startAgent(4, `--http=${api}`);
    const [config, list] = [`${cluster.folder}/prometheus.yml`, `${cluster.folder}/web.json`];
    feed = await start(PROGRAM, ['feed', 'prometheus', '--service=web', `--to=${list}`], / up$/,
      { MUSTER_AGENT: site.agent });
    await writeFile(config, `
      global: { scrape_interval: 1s, evaluation_interval: 1s }
      rule_files: [${ALERTS}]
      scrape_configs:
        - { job_name: muster, static_configs: [targets: ['${api}']] }
        - job_name: all
          http_sd_configs:
            - url: http://${api}/v1/sd/prometheus?service=web&status=up,draining,down,unknown
              refresh_interval: 5s
        - job_name: file
          file_sd_configs:
            - files: [${list}]
          relabel_configs:
            - { source_labels: [__meta_muster_member], target_label: member }
        - job_name: http
          http_sd_configs:
            - url: http://${api}/v1/sd/prometheus?service=web
              refresh_interval: 5s
          relabel_configs:
            - { source_labels: [__meta_muster_member], target_label: member }
    `);
    prometheus = await start(`${root}/usr/bin/prometheus`, [`--config.file=${config}`,
      `--storage.tsdb.path=${cluster.folder}/prometheus`, `--web.listen-address=${web}`],
    /ready to receive/);

    const get = async (path) => (await (await fetch(`http://${web}/api/v1/${path}`)).json()).data;
    const targetsOf = async (...jobs) => (await get('targets?state=active')).activeTargets
      .filter(({ labels }) => jobs.includes(labels.job));
    const expectTargets = async (backends) => {
      const expected = ['file', 'http'].flatMap((job) => backends.map((number) => (
        `${job} n${site.hostOf(number)} http://${site.backend(number)}/metrics`)));
      const targets = await until(`both jobs have the backends ${backends}`, async () => {
        const active = await targetsOf('file', 'http');
        return active.length === expected.length && active;
      });
      const found = targets.map(({ labels, scrapeUrl }) => (
        `${labels.job} ${labels.member} ${scrapeUrl}`));
      assert.deepEqual(found.sort(), expected.sort());
    };
    const all = Array.from({ length: Site.BACKENDS }, (_, index) => index + 1);
    await expectTargets(all);
    site.killBackend(3);
    await expectTargets(all.filter((number) => number !== 3));
    assert.deepEqual(warningsOf(feed), []);

    all.filter((number) => number !== 3).forEach((number) => site.killBackend(number));
    await until('the alert begins', async () => (await get('alerts')).alerts.some(({ labels }) => (
      labels.alertname === 'MusterServiceDown' && labels.service === 'web')));
    await until('the dead stay targets', async () => (await targetsOf('all')).filter((target) => (
      target.health === 'down' && target.discoveredLabels.__meta_muster_status === 'down'
    )).length === all.length);
  } finally {
    await prometheus?.stop();
    await feed?.stop();
    await site.close();
  }
});
