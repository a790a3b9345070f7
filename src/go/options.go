package muster

import (
	"net/url"
	"regexp"
)

var negatedTag = regexp.MustCompile(`^(!|[\w./-]+!=)`)

// newQuery combines tag filters with pairs of parameter names and values. It omits empty values.
func newQuery(tags []string, pairs ...string) url.Values {
	query := url.Values{}
	for _, tag := range tags {
		query.Add("tag", tag)
		if negatedTag.MatchString(tag) {
			query.Set("negation", "1") // Otherwise an old agent would match nothing.
		}
	}
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			query.Set(pairs[i], pairs[i+1])
		}
	}
	return query
}

func orZero[T any](options *T) (value T) {
	if options != nil {
		value = *options
	}
	return value
}

func orDefault[T comparable](value, fallback T) T {
	var zero T
	if value == zero {
		return fallback
	}
	return value
}
