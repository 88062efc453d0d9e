// Package parallel runs functions concurrently and turns their panics into errors.
package parallel

import (
	"sync"
)

// Each calls f for every item, at most limit at a time (0 is unlimited), and waits. A panic is
// raised again in the caller after the other calls finish.
func Each[T any](limit int, items []T, f func(T)) {
	if limit == 0 {
		limit = len(items)
	}
	next := make(chan T)
	var faults Errors
	var wg sync.WaitGroup
	for range min(limit, len(items)) {
		wg.Go(func() {
			for item := range next {
				_, err := Catch(func() (struct{}, error) { f(item); return struct{}{}, nil })
				faults.Add(err)
			}
		})
	}
	for _, item := range items {
		next <- item
	}
	close(next)
	wg.Wait()
	if fault := faults.First(); fault != nil {
		panic(fault) //nolint:forbidigo // propagates the original panic
	}
}

// Errors collects the errors of concurrent steps.
type Errors struct {
	mu   sync.Mutex
	errs []error
}

// Add records err unless it is nil.
func (l *Errors) Add(err error) {
	if err == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs = append(l.errs, err)
}

// First returns the earliest error, or nil. Call it after the last Add.
func (l *Errors) First() error {
	if len(l.errs) == 0 {
		return nil
	}
	return l.errs[0]
}
