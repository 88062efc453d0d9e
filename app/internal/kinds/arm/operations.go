package arm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
)

func provisioning(body value) string {
	return rest.Text(body.Get("properties").Get("provisioningState"))
}

func failed(state string) bool {
	return slices.Contains([]string{"failed", "canceled", "cancelled"}, strings.ToLower(state))
}

// busy matches the provisioning states of an unfinished operation. It names each, because some providers call a finished
// resource Running or Ready.
var busy = regexp.MustCompile(`(?i)^(accepted|creating|updating|deleting|provisioning|inprogress|(resolving|registering)dns)$`)

func provisioned(resp rest.Response) bool {
	return resp.Status != http.StatusAccepted && !busy.MatchString(provisioning(resp.Body))
}

// put writes a resource, and returns it once its operation has succeeded.
func (d *deployment) put(ctx context.Context, r rest.Request, readable bool) (rest.Response, error) {
	r.Method = http.MethodPut
	resp, err := d.client.Do(ctx, r)
	immediate := resp.Header.Get("Azure-AsyncOperation") == "" && provisioned(resp) && !resp.Body.Get("id").IsAbsent()
	if err == nil {
		resp, err = d.await(ctx, resp)
	}
	if err == nil && !immediate && readable {
		resp, err = d.poll(ctx, rest.Response{Header: http.Header{"Retry-After": {"0"}}}, r.URL, provisioned)
	}
	if state := provisioning(resp.Body); err == nil && failed(state) {
		err = fmt.Errorf("its provisioning ended as %s; see its activity log", state)
	}
	return resp, err
}

// await follows the operation that an answer names, if any.
func (d *deployment) await(ctx context.Context, resp rest.Response) (_ rest.Response, err error) {
	operation := resp.Header.Get("Azure-AsyncOperation")
	switch location := resp.Header.Get("Location"); {
	case operation != "":
		resp, err = d.poll(ctx, resp, operation, func(resp rest.Response) bool {
			status := strings.ToLower(rest.Text(resp.Body.Get("status")))
			return failed(status) || status == "succeeded" || status == "completed"
		})
		if status := rest.Text(resp.Body.Get("status")); err == nil && failed(status) {
			err = fmt.Errorf("the operation ended as %s: %s", status, rest.Message(resp.Body))
		}
	case location != "" && !provisioned(resp):
		resp, err = d.poll(ctx, resp, location, func(resp rest.Response) bool { return resp.Status != http.StatusAccepted })
	}
	return resp, err
}

func (d *deployment) poll(ctx context.Context, last rest.Response, address string, done func(rest.Response) bool) (_ rest.Response, err error) {
	for try := 0; ; try++ {
		if !strings.HasPrefix(strings.Replace(address, ":443/", "/", 1), d.endpoint+"/") {
			return last, errors.New("the operation is reported by another host, which gets no token; plan again to see its result")
		}
		if err := last.Wait(ctx, try); err != nil {
			return last, err
		}
		if last, err = d.client.Do(ctx, rest.Request{Method: http.MethodGet, URL: address}); err != nil || done(last) {
			return last, err
		}
		if last.Body.Get("status").IsAbsent() { // each answer may name a new Location to poll
			address = cmp.Or(last.Header.Get("Location"), address)
		}
	}
}
