package muster

import "sync"

// shared holds one value for each key, and stops it when its last user has released it.
type shared[K comparable, V interface{ stop() }] struct {
	mu     sync.Mutex
	values map[K]V
	users  map[K]int
}

// acquire returns the key's value, and a function that the caller must call at most once.
func (s *shared[K, V]) acquire(key K, start func() V) (value V, release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.values == nil {
		s.values, s.users = map[K]V{}, map[K]int{}
	}
	if s.users[key]++; s.users[key] == 1 {
		s.values[key] = start()
	}
	return s.values[key], func() {
		if s.leave(key) {
			value.stop()
		}
	}
}

func (s *shared[K, V]) leave(key K) (wasLast bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.users[key]--; s.users[key] > 0 {
		return false
	}
	delete(s.values, key)
	delete(s.users, key)
	return true
}
