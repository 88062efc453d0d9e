package doctor

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// newestDelivery returns the ID of the last stored delivery, or 0.
func (r *repository) newestDelivery(ctx context.Context) (int64, error) {
	if r.DBErr != nil {
		return 0, r.DBErr
	}
	newest, err := store.NewDeliveries(r.DB).List(ctx, "", 0, 1)
	if err != nil || len(newest) == 0 {
		return 0, err
	}
	return newest[0].ID, nil
}

// arrives waits until the server has stored a delivery about a test ref.
func (p *probe) arrives(ctx context.Context, after int64) (bool, error) {
	deliveries, seen := store.NewDeliveries(p.DB), map[int64]bool{}
	for deadline := time.Now().Add(p.Wait); ; {
		recent, err := deliveries.List(ctx, "", 0, 1000)
		if err != nil {
			return false, err
		}
		for _, d := range recent {
			if d.ID <= after || seen[d.ID] || d.Repo.Key() != p.repo.Key() {
				continue
			}
			seen[d.ID] = true
			if d, err = deliveries.Get(ctx, d.ID); err != nil || bytes.Contains(d.Body, []byte(p.id)) {
				return err == nil, err
			}
		}
		if time.Now().After(deadline) {
			return false, nil
		}
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

func (p *probe) webhookChecks(ctx context.Context, after int64, err error) {
	arrived := false
	if err == nil && p.announced {
		p.Progress("waiting for a webhook of " + p.name)
		arrived, err = p.arrives(ctx, after)
	}
	settings, hook := p.webhookSettings(ctx, arrived)
	p.add("webhook", settings...)
	switch {
	case err != nil:
		p.add("webhook-delivery", unchecked("the server's deliveries could not be read: %v", err))
	case arrived:
		p.add("webhook-delivery", passed("the server received the signed webhook of the test push"))
	case !p.announced && hook.LastFailure == "":
		p.add("webhook-delivery", unchecked("it needs a test branch or tag, and neither was pushed"))
	default:
		f := failed("the server received no webhook of the test push within %s", p.Wait)
		if hook.LastFailure != "" {
			f = failed("the forge reports its last delivery as: %s", hook.LastFailure)
		}
		private := map[engine.ForgeKind]string{
			engine.GitLab:  "; allow a private address under Admin, Settings, Network, Outbound requests",
			engine.Forgejo: "; allow a private address in [webhook] ALLOWED_HOST_LIST of app.ini",
		}[p.repo.Instance.Kind]
		p.add("webhook-delivery", f.fixBy("start the server, and read the forge's delivery history: 401 means that the secrets differ, "+
			"404 a wrong URL, and no response that the forge cannot reach %s%s", p.Config.ExternalURL, private))
	}
}

// webhookSettings finds chant's webhook and checks it.
func (r *repository) webhookSettings(ctx context.Context, arrived bool) (out []finding, hook forges.Webhook) {
	path := "/webhooks/" + string(r.repo.Instance.Kind)
	paths := []string{path + "/" + r.repo.Instance.Host}
	for _, f := range r.Config.Forges() {
		if f.Instance == r.repo.Instance && f.First {
			paths = append([]string{path}, paths...)
		}
	}
	want := r.Config.ExternalURL + paths[0]
	hooks, err := r.forge.Webhooks(ctx, r.repo)
	if err != nil {
		return []finding{unchecked("%v", err)}, hook
	}
	// Prefer the exact URL, then an active webhook.
	best := 0
	for _, h := range hooks {
		rank := 0
		if slices.ContainsFunc(paths, func(p string) bool { return h.URL == r.Config.ExternalURL+p }) {
			rank = 4
		} else if slices.ContainsFunc(paths, func(p string) bool { return strings.HasSuffix(h.URL, p) }) {
			rank = 2
		}
		if rank > 0 && h.Active {
			rank++
		}
		if rank > best {
			best, hook = rank, h
		}
	}
	const redo = "; `chant setup` does that for stored settings"
	switch {
	case best == 0 && arrived:
		return []finding{unchecked("deliveries come from a webhook that chant cannot read, such as that of a group or organisation")}, hook
	case best == 0:
		return []finding{failed("no webhook points to %s", want).fixBy("add one%s", redo)}, hook
	case best < 4: // the other URL is not shown: it may hold a password
		f := failed("the webhook's URL is not %s", want).fixBy("correct it or externalUrl%s", redo)
		if arrived {
			f.status = Warning
		}
		out = append(out, f)
	}
	if !hook.Active {
		out = append(out, failed("the webhook is not active").fixBy("activate it%s", redo))
	}
	for _, fault := range hook.Faults {
		out = append(out, failed("the webhook loses events: %s", fault).fixBy("change that setting%s", redo))
	}
	if len(hook.Missing) > 0 {
		out = append(out, failed("the webhook lacks the events %s", strings.Join(hook.Missing, ", ")).fixBy("select them in its settings"))
	}
	if len(hook.MissingOptional) > 0 {
		out = append(out, warning("without the events %s, some changes wait for the next sweep", strings.Join(hook.MissingOptional, ", ")).
			fixBy("select them in the webhook's settings, if the forge has them"))
	}
	if len(out) == 0 {
		out = append(out, passed("it points to %s and has every event", hook.URL))
	}
	return out, hook
}
