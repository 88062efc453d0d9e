package cloudtest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// remove deletes a resource with everything below it. Writes lists it with a minus.
func (s *Server) remove(at string) {
	maps.DeleteFunc(s.resources, func(other string, _ digest.Value) bool { return strings.HasPrefix(other+"/", at+"/") })
	s.writes = append(s.writes, "-"+path.Base(at))
}

// where returns the paths of the resources that match, in order.
func (s *Server) where(match func(at string, v digest.Value) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.resources)), func(at string) bool { return !match(at, s.resources[at]) })
}

var undeletable = regexp.MustCompile(`/(config|blobServices|secrets|connectionPolicies|tuning)/[^/]+$`)

// deleteAzure refuses a resource that is in use. An app takes its plan along unless told not to.
func (s *Server) deleteAzure(header http.Header, r *http.Request) reply {
	at := r.URL.Path
	live := s.resources[at]
	users := s.where(func(other string, v digest.Value) bool {
		return !strings.HasPrefix(at, other) && !strings.HasPrefix(other, at) && rest.Contains(v.Get("properties"), at)
	})
	switch etag := r.Header.Get("If-Match"); {
	case undeletable.MatchString(at):
		return failure(http.StatusMethodNotAllowed, "MethodNotAllowed")
	case live.IsAbsent():
		return reply{status: http.StatusNoContent}
	case etag != "" && etag != rest.Text(live.Get("etag")):
		return failure(http.StatusPreconditionFailed, "PreconditionFailed")
	case len(users) > 0:
		return failure(http.StatusBadRequest, "InUseCannotBeDeleted")
	}
	operation := fmt.Sprint("/operations/", s.calls)
	if strings.Contains(at, "stuck") {
		header.Set("Azure-AsyncOperation", s.URL+operation)
		s.operations[operation] = []reply{{http.StatusOK, `{"status": "InProgress"}`}, {http.StatusOK, `{"status": "Failed", "error": {"code": "Stuck"}}`}}
		return reply{status: http.StatusAccepted}
	}
	s.remove(at)
	for _, relative := range s.where(func(other string, _ digest.Value) bool { return rest.Contains(live, other) }) {
		s.resources[relative] = patch(s.resources[relative], parse(fmt.Sprintf(`{"etag": "%d"}`, s.calls)))
	}
	if plan := rest.Text(live.Get("properties").Get("serverFarmId")); plan != "" && r.URL.Query().Get("deleteEmptyServerFarm") != "false" {
		s.remove(plan)
	}
	header.Set("Location", s.URL+operation)
	s.operations[operation] = []reply{{status: http.StatusAccepted}, {status: http.StatusNoContent}}
	return reply{status: http.StatusAccepted}
}

// deleteGoogle refuses a bucket that has objects.
func (s *Server) deleteGoogle(r *http.Request) reply {
	at := r.URL.Path
	objects := s.where(func(other string, _ digest.Value) bool { return strings.HasPrefix(other, at+"/o/") })
	switch etag := cmp.Or(r.URL.Query().Get("ifMetagenerationMatch"), r.URL.Query().Get("etag")); {
	case s.resources[at].IsAbsent():
		return failure(http.StatusNotFound, "NOT_FOUND")
	case etag != "" && etag != rest.Text(s.resources[at].Get("etag")):
		return failure(http.StatusPreconditionFailed, "FAILED_PRECONDITION")
	case len(objects) > 0:
		return failure(http.StatusConflict, "BucketNotEmpty")
	case strings.Contains(at, "/services/stuck"):
		return s.startOperation(`{"done": true, "error": {"code": 9, "message": "Stuck."}}`)
	}
	s.remove(at)
	if strings.HasPrefix(at, "/v2/") {
		return s.startOperation(`{"done": true}`)
	}
	return reply{status: http.StatusNoContent}
}

// subscriptionsOf lists those of a topic, one on a page.
func (s *Server) subscriptionsOf(topic, page string) reply {
	left := s.where(func(at string, v digest.Value) bool { return at > page && "/v1/"+rest.Text(v.Get("topic")) == topic })
	if len(left) == 0 {
		return reply{http.StatusOK, "{}"}
	}
	return reply{http.StatusOK, fmt.Sprintf(`{"subscriptions": [%q], "nextPageToken": %q}`, strings.TrimPrefix(left[0], "/v1/"), left[0])}
}

// withoutNulls removes the fields that a patch of a bucket sets to null.
func withoutNulls(v digest.Value) digest.Value {
	if v.IsNull() {
		return digest.Value{}
	}
	if v.Kind() != digest.Object {
		return v
	}
	fields := rest.Fields(v)
	for key, field := range fields {
		fields[key] = withoutNulls(field)
	}
	return digest.ObjectOf(fields)
}
