//go:build soak

package soundness_test

import (
	"regexp"
	"strings"
)

const (
	goOn verdict = true
	drop verdict = false // the connection ends without an answer
)

// push matches a push that moves a ref; deletes do not count.
func push(prefix string) func(request) bool {
	return func(r request) bool {
		for _, u := range r.Refs {
			if strings.HasPrefix(u.Ref, prefix) && strings.Trim(u.New, "0") != "" {
				return true
			}
		}
		return false
	}
}

// removal matches a push that deletes a ref.
func removal(prefix string) func(request) bool {
	return func(r request) bool {
		for _, u := range r.Refs {
			if strings.HasPrefix(u.Ref, prefix) && strings.Trim(u.New, "0") == "" {
				return true
			}
		}
		return false
	}
}

// call matches an API request by method, part of the path and part of the body.
func call(method, path, body string) func(request) bool {
	pattern := regexp.MustCompile(path)
	return func(r request) bool {
		return r.Method == method && pattern.MatchString(r.Path) && strings.Contains(string(r.Body), body)
	}
}
