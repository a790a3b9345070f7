// One version of a service's instances, prepared for choosing by weight and zone.

/** @typedef {import('./index.js').Service} Service */

const MAX_DRAWS = 8; // After this many rejected draws, a choice examines every instance.

export class Snapshot {
  #all;
  #local;

  /**
   * @param {Service[]} instances
   * @param {string} [localZone]
   */
  constructor(instances, localZone) {
    this.instances = Object.freeze(instances);
    this.addresses = new Set(instances.map(({ address }) => address));
    this.#all = new WeightTable(instances);
    this.#local = new WeightTable(instances.filter(({ zone }) => zone && zone === localZone));
  }

  /**
   * @param {boolean} [near]
   * @param {(instance: Service) => boolean} [accept]
   * @returns {Service | undefined}
   */
  pick(near, accept = () => true) {
    return (near && this.#local.pick(accept)) || this.#all.pick(accept);
  }
}

// Draws instances by weight in constant expected time. Each instance owns a range of the numbers
// below the total weight, and a guide table tells where to start looking for a number's owner.
class WeightTable {
  #instances;
  #total = 0;
  #ends = []; // where the range of each instance ends
  #guide = []; // the owner of each multiple of the step
  #step;

  /** @param {readonly Service[]} instances */
  constructor(instances) {
    this.#instances = instances;
    for (const { weight } of instances) {
      this.#total += weight >= 1 ? weight : 1;
      this.#ends.push(this.#total);
    }
    this.#step = Math.floor(this.#total / instances.length);
    this.#ends.forEach((end, i) => {
      while (this.#guide.length * this.#step < end) this.#guide.push(i);
    });
  }

  /** @param {(instance: Service) => boolean} accept */
  pick(accept) {
    for (let i = 0; i < MAX_DRAWS && i < this.#instances.length; i += 1) {
      const drawn = this.#draw();
      if (accept(drawn)) return drawn;
    }
    const accepted = this.#instances.filter(accept);
    return accepted.length > 0 ? new WeightTable(accepted).#draw() : undefined;
  }

  #draw() {
    const number = Math.floor(Math.random() * this.#total);
    let i = this.#guide[Math.floor(number / this.#step)];
    while (this.#ends[i] <= number) i += 1;
    return this.#instances[i];
  }
}
