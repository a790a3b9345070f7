package muster

// After this many rejected draws, a choice examines every instance.
const maxDraws = 8

// A snapshot is one version of a service's instances, prepared for choosing. It is immutable.
type snapshot struct {
	err        error // why there is no list
	zone       string
	addresses  map[string]bool
	all, local weightTable
}

func newSnapshot(instances []Instance, zone string) *snapshot {
	addresses := map[string]bool{}
	var local []Instance
	for _, each := range instances {
		addresses[each.Address] = true
		if zone != "" && each.Zone == zone {
			local = append(local, each)
		}
	}
	return &snapshot{zone: zone, addresses: addresses,
		all: newWeightTable(instances), local: newWeightTable(local)}
}

// pick returns nil if no instance is accepted.
func (s *snapshot) pick(near bool, accept func(Instance) bool) *Instance {
	if near {
		if choice := s.local.pick(accept); choice != nil {
			return choice
		}
	}
	return s.all.pick(accept)
}

// A weightTable draws instances by weight in constant expected time. Each instance owns a range of
// the numbers below total, and a guide table tells where to start looking for a number's owner.
type weightTable struct {
	instances   []Instance
	ends        []int // where the range of each instance ends
	guide       []int // the owner of each multiple of step
	total, step int
}

func newWeightTable(instances []Instance) weightTable {
	t := weightTable{instances: instances}
	if len(instances) == 0 {
		return t
	}
	for _, each := range instances {
		t.total += each.Weight
		t.ends = append(t.ends, t.total)
	}
	t.step = t.total / len(instances)
	for i, end := range t.ends {
		for len(t.guide)*t.step < end {
			t.guide = append(t.guide, i)
		}
	}
	return t
}

func (t *weightTable) draw() *Instance {
	number := randomBelow(t.total)
	i := t.guide[number/t.step]
	for t.ends[i] <= number {
		i++
	}
	return &t.instances[i]
}

func (t *weightTable) pick(accept func(Instance) bool) (choice *Instance) {
	for i := 0; i < maxDraws && i < len(t.instances); i++ {
		if drawn := t.draw(); accept(*drawn) {
			return drawn
		}
	}
	total := 0
	for i, each := range t.instances {
		if !accept(each) {
			continue
		}
		// This is weighted reservoir sampling, which needs only one pass.
		if total += each.Weight; randomBelow(total) < each.Weight {
			choice = &t.instances[i]
		}
	}
	return choice
}
