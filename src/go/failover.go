package muster

import (
	"errors"
	"net"
	"sync"
	"time"
)

const (
	lastConnectTimeout = 10 * time.Second // long enough for several retransmissions
	avoidFor           = 10 * time.Second
)

// A failover decides which instance one call tries next, and how long it may take to connect.
type failover struct {
	unreachable  *unreachableSet
	near         bool
	fixedTimeout time.Duration // Transport.ConnectTimeout
	tried        map[string]bool
	timedOut     []string
	hasWaited    bool // whether an attempt has had lastConnectTimeout
}

// next returns an empty address if nothing is left to try.
func (f *failover) next(list *snapshot) (address string, timeout time.Duration) {
	address = f.unreachable.choose(list, f.near, f.tried)
	mayWait := f.fixedTimeout == 0 && !f.hasWaited
	if !mayWait || (address != "" && len(list.addresses) > 1) {
		return address, orDefault(f.fixedTimeout, DefaultConnectTimeout)
	}
	f.hasWaited = true
	for _, each := range f.timedOut {
		if address == "" && list.addresses[each] {
			address = each
		}
	}
	return address, lastConnectTimeout
}

func (f *failover) failed(a *attempt, err error) {
	if f.tried == nil {
		f.tried = map[string]bool{}
	}
	f.tried[a.address] = true
	var failure net.Error
	if a.connectFailed && errors.As(err, &failure) && failure.Timeout() {
		f.timedOut = append(f.timedOut, a.address)
	}
}

// An unreachableSet holds the addresses of a service that have not responded since a connection
// attempt failed.
type unreachableSet struct {
	mu     sync.Mutex
	listed map[string]bool
	until  map[string]time.Time // Calls try the address last until then.
}

// choose returns an address that is not in tried, or "".
func (u *unreachableSet) choose(list *snapshot, near bool, tried map[string]bool) string {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	choice := list.pick(near, func(each Instance) bool {
		return !tried[each.Address] && now.After(u.until[each.Address])
	})
	if choice == nil {
		choice = list.pick(near, func(each Instance) bool { return !tried[each.Address] })
	}
	if choice == nil {
		return ""
	}
	if _, isMarked := u.until[choice.Address]; isMarked {
		u.until[choice.Address] = now.Add(avoidFor) // Only this call tests it.
	}
	return choice.Address
}

func (u *unreachableSet) add(address string) (isNew bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if !u.listed[address] {
		return false
	}
	if u.until == nil {
		u.until = map[string]time.Time{}
	}
	isNew = u.until[address].IsZero()
	u.until[address] = time.Now().Add(avoidFor)
	return isNew
}

func (u *unreachableSet) remove(address string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.until, address)
}

func (u *unreachableSet) keepOnly(listed map[string]bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.listed = listed
	for address := range u.until {
		if !listed[address] {
			delete(u.until, address)
		}
	}
}
