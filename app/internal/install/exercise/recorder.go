package exercise

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"sync"
)

// Response is the structure of one kind of response or webhook.
type Response struct {
	Source string `json:"source"`
	// Fields has each path with its type, as in ".head.sha: string". Only Booleans and states have their values.
	Fields []string `json:"fields,omitempty"`
}

// Recorder is a transport that notes the structure of each response.
type Recorder struct {
	Next http.RoundTripper

	mu     sync.Mutex
	fields map[string]map[string]bool // by source
}

// maxRecorded bounds a body. A longer one passes through, and has no fields.
const maxRecorded = 1 << 20

var (
	namesInPath = regexp.MustCompile(`/(repos)/[^/]+/[^/]+|/(projects|users|collaborators)/[^/]+`)
	idsInPath   = regexp.MustCompile(`/([0-9a-f]{40,64}|\d+)\b`)
	stateField  = regexp.MustCompile(`[._](state|status|action|type|association): "[A-Za-z_]{1,30}"$`)
)

// RoundTrip implements http.RoundTripper.
func (r *Recorder) RoundTrip(req *http.Request) (*http.Response, error) {
	resp, err := r.Next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxRecorded))
	if err != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), resp.Body), resp.Body}
	route := idsInPath.ReplaceAllString(namesInPath.ReplaceAllString(req.URL.EscapedPath(), "/$1$2/NAME"), "/ID")
	r.add(fmt.Sprint(req.Method, " ", route, " ", resp.StatusCode), body)
	return resp, nil
}

func (r *Recorder) add(source string, body []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fields == nil {
		r.fields = map[string]map[string]bool{}
	}
	if r.fields[source] == nil {
		r.fields[source] = map[string]bool{}
	}
	if json.Valid(body) {
		addFields(r.fields[source], "", bytes.TrimSpace(body))
	}
}

// addFields adds the path and type of each field in value, which must be valid JSON.
func addFields(fields map[string]bool, path string, value json.RawMessage) {
	switch value[0] {
	case '{':
		var object map[string]json.RawMessage
		_ = json.Unmarshal(value, &object)
		for name, item := range object {
			addFields(fields, path+"."+name, item)
		}
	case '[':
		var items []json.RawMessage
		_ = json.Unmarshal(value, &items)
		fields[path+"[]"] = true
		for _, item := range items {
			addFields(fields, path+"[]", item)
		}
	case '"':
		field := path + ": " + string(value)
		if !stateField.MatchString(field) {
			field = path + ": string"
		}
		fields[field] = true
	case 't', 'f', 'n':
		fields[path+": "+string(value)] = true
	default:
		fields[path+": number"] = true
	}
}

// Responses returns what was recorded, sorted.
func (r *Recorder) Responses() []Response {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := []Response{}
	for _, source := range slices.Sorted(maps.Keys(r.fields)) {
		all = append(all, Response{source, slices.Sorted(maps.Keys(r.fields[source]))})
	}
	return all
}
