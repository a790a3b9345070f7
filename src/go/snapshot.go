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

// pick is like scan, but takes constant time if most instances are accepted. It may call accept
// for any of them, and more than once.
func (s *snapshot) pick(near bool, accept func(Instance) bool) *Instance {
	table := &s.all
	if near && len(s.local.instances) > 0 {
		table = &s.local
	}
	for i := 0; i < maxDraws && i < len(table.instances); i++ {
		if drawn := table.draw(); accept(*drawn) {
			return drawn
		}
	}
	return s.scan(near, accept)
}

// scan chooses by weight in one pass, with reservoir sampling. It returns nil if no instance is
// accepted.
func (s *snapshot) scan(near bool, accept func(Instance) bool) (choice *Instance) {
	total, foundNear := 0, false
	for i, each := range s.all.instances {
		isNear := near && s.zone != "" && each.Zone == s.zone
		if (foundNear && !isNear) || !accept(each) {
			continue
		}
		if isNear && !foundNear {
			total, foundNear = 0, true
		}
		if total += each.Weight; randomBelow(total) < each.Weight {
			choice = &s.all.instances[i]
		}
	}
	return choice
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
