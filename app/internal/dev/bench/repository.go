package main

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"
)

// repositoryPage times the page of an old and of a young repository with the same roots.
func repositoryPage(ctx context.Context, b *bench) error {
	const roots, listed = 20, 10
	sizes := []int{b.of(10_000, 400), b.of(1000, 40)}
	var samples []sample
	for _, merges := range sizes {
		server, closeAll, err := serverWithRoots(ctx, b, roots, merges)
		if err != nil {
			return err
		}
		defer closeAll()
		handler := server.Handler()
		get := func() (float64, error) {
			page, begin := httptest.NewRecorder(), time.Now()
			handler.ServeHTTP(page, httptest.NewRequestWithContext(ctx, http.MethodGet, "http://localhost/repository?repo="+benchRepo.Key(), http.NoBody))
			took := time.Since(begin).Seconds()
			if text := page.Body.String(); strings.Count(text, "by alice") != listed || !strings.Contains(text, fmt.Sprintf(">#%d ", merges)) {
				return 0, fmt.Errorf("the page lacks the newest of %d merges: %.3000s", merges, text)
			}
			return took * 1e3, nil
		}
		if _, err := get(); err != nil { // the first request clones the repository
			return err
		}
		samples = append(samples, get)
	}
	taken, err := inTurn(b.of(15, 1), samples...)
	if err != nil {
		return err
	}
	b.note(fmt.Sprintf("the page with %d merges", sizes[0]), taken[0], " ms")
	b.atMost(fmt.Sprintf("the page with %d merges, against %d", sizes[0], sizes[1]), over(taken[0], taken[1]), 1.5, ratio)
	return nil
}
