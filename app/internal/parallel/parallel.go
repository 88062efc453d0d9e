// Package parallel runs functions concurrently and turns their panics into errors.
package parallel

import (
	"sync"
)

// Each runs f for every item, in order and at most limit of them at one time, 0
// being any number, and waits. An item waits for no other. Where one panics, the others
// end, and then the caller panics.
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
		panic(fault) //nolint:forbidigo // it is one already
	}
}

// Errors collects the errors of concurrent steps.
type Errors struct {
	mu   sync.Mutex
	errs []error
}

func (l *Errors) Add(err error) {
	if err == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs = append(l.errs, err)
}

func (l *Errors) First() error {
	if len(l.errs) == 0 {
		return nil
	}
	return l.errs[0]
}
