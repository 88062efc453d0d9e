package gcp

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

func (d *deployment) create(o *object) rest.Request {
	r := rest.Request{Method: http.MethodPost, URL: d.url(o, o.create), Body: o.body}
	switch o.host {
	case "pubsub":
		r.Method, r.URL = http.MethodPut, d.url(o, o.path)
	case "storage":
		r.Body = set(o.body, []string{"name"}, nil, digest.StringOf(o.name))
	case "iam":
		r.Body = digest.ObjectOf(map[string]digest.Value{"accountId": digest.StringOf(o.name), o.wrapper: o.body})
	}
	return r
}

// update replaces the top-level fields in patch.
func (d *deployment) update(o *object, patch map[string]digest.Value) rest.Request {
	r := rest.Request{Method: http.MethodPatch, URL: d.url(o, o.path), Body: digest.ObjectOf(patch)}
	mask := strings.Join(slices.Sorted(maps.Keys(patch)), ",")
	switch o.host {
	case "storage":
		r.URL += "?ifMetagenerationMatch=" + url.QueryEscape(rest.Text(o.live.Get("metageneration")))
		for key, v := range patch {
			r.Body = set(r.Body, []string{key}, nil, withNulls(v, o.live.Get(key)))
		}
		if !patch["iamConfiguration"].IsAbsent() { // drop the setting's old name, which would contradict it
			r.Body = set(r.Body, []string{"iamConfiguration", "bucketPolicyOnly"}, nil, digest.Value{})
		}
	case "secretmanager":
		r.URL, r.Body = r.URL+"?updateMask="+mask, set(r.Body, []string{"etag"}, nil, o.live.Get("etag"))
	case "run": // takes the whole service, with its etag
		service := rest.Fields(o.live)
		maps.Copy(service, patch)
		r.Body = digest.ObjectOf(service)
		if !patch["template"].IsAbsent() { // a new revision cannot have the old one's name
			r.Body = set(r.Body, []string{"template", "revision"}, nil, o.body.Get("template").Get("revision"))
		}
	default:
		r.Body = digest.ObjectOf(map[string]digest.Value{o.wrapper: r.Body, "updateMask": digest.StringOf(mask)})
	}
	return r
}

func (d *deployment) write(ctx context.Context, o *object, patch map[string]digest.Value) error {
	r := d.create(o)
	if !o.live.IsAbsent() {
		r = d.update(o, patch)
	} else if o.host == "iam" {
		d.newAccounts = append(d.newAccounts, path.Base(o.fill(o.path)))
	}
	resp, err := d.send(ctx, r)
	if errors.Is(err, rest.ErrRepeated) && d.arrived(ctx, o) {
		return nil
	}
	if err != nil {
		return err
	}
	return d.await(ctx, o, resp)
}

// await polls the operation with which Cloud Run answers.
func (d *deployment) await(ctx context.Context, o *object, resp rest.Response) (err error) {
	for try := 0; err == nil && o.host == "run"; try++ {
		if message := rest.Message(resp.Body); message != "" {
			return errors.New("the operation failed with code " + message)
		}
		if done, _ := resp.Body.Get("done").Bool(); done {
			break
		}
		if err = resp.Wait(ctx, try); err == nil {
			resp, err = d.client.Do(ctx, rest.Request{Method: http.MethodGet, URL: d.url(o, "v2/"+rest.Text(resp.Body.Get("name")))})
		}
	}
	return err
}

// send repeats, for about four minutes, a refused request that uses a new service account. Google
// takes a minute or more to make one usable.
func (d *deployment) send(ctx context.Context, r rest.Request) (rest.Response, error) {
	for try := 0; ; try++ {
		resp, err := d.client.Do(ctx, r)
		refused := slices.Contains([]int{http.StatusBadRequest, http.StatusForbidden, http.StatusNotFound}, resp.Status)
		if !refused || try == 45 || !rest.Contains(r.Body, d.newAccounts...) {
			return resp, err
		}
		if err := resp.Wait(ctx, try); err != nil {
			return resp, err
		}
	}
}

// arrived reports whether a write whose answer was lost has left nothing to change.
func (d *deployment) arrived(ctx context.Context, o *object) bool {
	for try := 0; ; try++ {
		resp, err := d.client.Get(ctx, d.url(o, o.path))
		if busy, _ := resp.Body.Get("reconciling").Bool(); !busy {
			left := d.compare(o, resp.Body).Attributes
			state := rest.Text(resp.Body.Get("terminalCondition").Get("state"))
			return err == nil && !resp.Body.IsAbsent() && len(left) == 0 && (state == "" || state == "CONDITION_SUCCEEDED")
		}
		if resp.Wait(ctx, try) != nil {
			return false
		}
	}
}
