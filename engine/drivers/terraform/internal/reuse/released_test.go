package reuse

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// releasedCache has the values of a release's plan cache.
type releasedCache struct {
	engine.Cache

	values map[string]string
}

func (c releasedCache) Get(_ context.Context, key string) ([]byte, bool) {
	value, found := c.values[key]
	return []byte(value), found
}

func (c releasedCache) keyOf(t *testing.T, kind string) string {
	t.Helper()
	for key := range c.values {
		if strings.HasPrefix(key, kind+" ") {
			return key
		}
	}
	t.Fatalf("the cache has no %s", kind)
	return ""
}

// The keys are given, because a server's keys include its version.
func TestReleasedPlanIsReused(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../../../cmd/chant/testdata/released/8deae10d/server/plan-cache.json")
	if err != nil {
		t.Fatal(err)
	}
	var cache releasedCache
	if err := json.Unmarshal(text, &cache.values); err != nil {
		t.Fatal(err)
	}
	reuse := &engine.Reuse{Cache: cache, Accepts: engine.RecentReads}
	r := &Reuser{Reuse: reuse, key: cache.keyOf(t, "refresh"), TF: &sandbox.Runner{Target: engine.Target{PlanOnly: true}}}
	refresh, found := r.last(t.Context())
	if !found || !refresh.Clean() {
		t.Fatalf("the refresh is %+v, want one without drift", refresh)
	}
	testenv.ReadWhole(t, []byte(cache.values[r.key]), refresh)

	key := cache.keyOf(t, "plan")
	var stored storedPlan
	if err := json.Unmarshal([]byte(cache.values[key]), &stored); err != nil {
		t.Fatal(err)
	}
	testenv.ReadWhole(t, []byte(cache.values[key]), stored)

	reuse.Started = refresh.ReadAt.Add(time.Minute)
	reuse.Now = func() time.Time { return reuse.Started }
	p, reused := r.ReusePlan(t.Context(), key, engine.Planned{}, nil)
	if !reused || len(p.Part.Entries) == 0 {
		t.Fatalf("the plan was not reused: %+v", p)
	}
	if p.Part.Entries[0].Address != "random_pet.it" || p.Outputs["length"].Value.String() != "2" {
		t.Errorf("the plan has the changes %+v and the outputs %v", p.Part.Entries, p.Outputs)
	}
	if !strings.Contains(cache.values["text of "+TextKey(key, p)], "random_pet.it must be replaced") {
		t.Errorf("the plan's text is not under %s", TextKey(key, p))
	}
}
