package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/chant-bot/chant/app/internal/kinds"
	"github.com/chant-bot/chant/app/internal/kinds/arm"
	"github.com/chant-bot/chant/app/internal/kinds/cloudtest"
	"github.com/chant-bot/chant/app/internal/kinds/gcp"
	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// clouds plans 200 ARM and 200 GCP resources, with 50 ms of latency for each call.
func clouds(ctx context.Context, b *bench) error {
	server := cloudtest.Start()
	defer server.Close()
	server.Latency = 50 * time.Millisecond
	dir, err := b.tempDir("clouds")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	const group = "/subscriptions/sub/resourceGroups/rg"
	server.Set(group, `{"location": "eastus"}`)
	client := rest.Client{Token: func(context.Context) (string, error) { return "test-token", nil }}
	for _, w := range []struct {
		kind                    kinds.Kind
		input, file, item, path string
	}{
		{
			arm.Kind(), `{"template": "in.json", "resourceGroup": "rg"}`, `{"resources": [%s]}`,
			`{"type": "Microsoft.Web/sites", "apiVersion": "1", "name": "r%d", "tags": {"v": "new"}}`, group + "/providers/Microsoft.Web/sites/r",
		},
		{
			gcp.Kind(), `{"manifest": "in.json"}`, `[%s]`,
			`{"apiVersion": "pubsub.cnrm.cloud.google.com/v1beta1", "kind": "PubSubTopic", "metadata": {"name": "r%d", "labels": {"v": "new"}}}`, "/v1/projects/proj/topics/r",
		},
	} {
		items := make([]string, 200)
		for i := range items {
			items[i] = fmt.Sprintf(w.item, i)
			server.Set(w.path+strconv.Itoa(i), "{}")
		}
		input, inputErr := digest.Decode([]byte(w.input))
		driver, err := w.kind.Open(kinds.Runtime{})
		if err := errors.Join(inputErr, err, os.WriteFile(filepath.Join(dir, "in.json"), fmt.Appendf(nil, w.file, strings.Join(items, ",")), 0o600)); err != nil {
			return err
		}
		taken, err := inTurn(b.of(3, 1), func() (float64, error) {
			start := time.Now()
			p, err := driver.Plan(ctx, engine.Target{Member: "m", Input: rest.Fields(input), Worktree: dir, ProjectDir: dir, Credentials: server.Credentials(), PlanOnly: true}, nil)
			if err == nil && (len(p.Part.Entries) != len(items) || p.Part.Entries[0].Action != changeset.Update) {
				err = errors.New("the plan does not update every resource")
			}
			return time.Since(start).Seconds(), err
		}, func() (_ float64, err error) {
			start := time.Now()
			for i := 0; err == nil && i < len(items); i++ {
				_, err = client.Get(ctx, server.URL+w.path+strconv.Itoa(i))
			}
			return time.Since(start).Seconds(), err
		})
		if err != nil {
			return err
		}
		b.atMost(w.kind.Name+": plan, of reading one by one", over(taken[0], taken[1]), 0.2, ratio)
	}
	return nil
}
