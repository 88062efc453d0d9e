//go:build e2e || soak

package terraform

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/unpushed"
	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// stateServer is an http backend that rejects every state while it is broken.
type stateServer struct {
	mu     sync.Mutex
	state  []byte
	broken bool
}

func (s *stateServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	switch {
	case r.Method == http.MethodPost && s.broken:
		w.WriteHeader(http.StatusForbidden)
	case r.Method == http.MethodPost:
		s.state = body
	case s.state == nil:
		w.WriteHeader(http.StatusNotFound)
	default:
		_, _ = w.Write(s.state)
	}
}

func (s *stateServer) set(broken bool, state []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken, s.state = broken, state
}

// known is a fake engine.UnpushedStates: the record, shared by all machines, of states that a backend rejected.
type known struct {
	kept, stored []string // ids, each once
	files        []string
	void         string // the ID of a state that an administrator has dismissed
	fails        error
}

func (k *known) Keep(_ context.Context, s engine.UnpushedState) error {
	if !slices.Contains(k.kept, s.ID) {
		k.kept = append(k.kept, s.ID)
	}
	k.files = append(k.files, s.File)
	return k.fails
}

func (k *known) Void(_ context.Context, id string) (bool, error) { return k.void == id, nil }

func (k *known) Stored(_ context.Context, id string) error {
	k.stored = append(k.stored, id)
	return k.fails
}

// If the backend rejects a state, its only copy is a file in the checkout, which is then deleted. The driver must save
// it, or a later plan on any machine would create the resources again.
func TestAStateThatItsBackendDoesNotTakeIsKept(t *testing.T) {
	t.Parallel()
	if testenv.Soak {
		testenv.AlsoWithOpenTofu(t)
	}
	for name, recovered := range map[string]bool{"seen to end": false, "by a server that was killed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			backend := &stateServer{}
			server := httptest.NewServer(backend)
			t.Cleanup(server.Close)
			s := newSite(t, map[string]string{
				"roots/net/main.tf":               strings.Replace(netRoot, `"local"`, `"http"`, 1),
				"roots/net/" + layout.ErroredFile: "somebody committed this",
			})
			s.target.Root.BackendConfig = map[string]string{"address": server.URL}
			all := &known{}
			s.target.UnpushedStates = all
			d := s.driver()
			p := s.plan(d)
			backend.set(true, nil)
			out, err := d.Apply(t.Context(), p, s.lines.add)
			if err != nil {
				t.Fatal(err)
			}
			if recovered { // as after a restart, in another checkout
				if err := os.RemoveAll(d.opener.Store().StatesDir()); err != nil {
					t.Fatal(err)
				}
				p.Target.Worktree = shortDir(t)
				p.Target.ProjectDir = p.Target.Worktree
				s.write(p.Target.Worktree, map[string]string{"roots/net/main.tf": "", "roots/net/" + layout.ErroredFile: "somebody committed this"})
				if out, _, err = d.Recover(context.Background(), p); err != nil {
					t.Fatal(err)
				}
			}
			kept := filesIn(t, d.opener.Store().StatesDir())
			if len(kept) != 1 || !strings.Contains(out.Error, kept[0]) || out.Fault != nil {
				t.Fatalf("kept are %v, and the outcome is %q, %v", kept, out.Error, out.Fault)
			}
			if len(all.kept) != 1 || all.files[0] == "" || !strings.Contains(out.Error, "chant unlock "+all.kept[0]) {
				t.Fatalf("others know of %v, and people are told %q", all.kept, out.Error)
			}
			here, err := d.Keeps(all.kept[0])
			if other, _ := d.Keeps("0123456789ab"); !here || other || err != nil {
				t.Errorf("it is here: %v, another one: %v, %v", here, other, err)
			}
			again := s.target
			again.RunDir = shortDir(t)
			if _, err := d.Plan(t.Context(), again, nil); err == nil || !strings.Contains(err.Error(), kept[0]) {
				t.Errorf("it was planned without what it made: %v", err)
			}
			renamed := again
			renamed.Member, renamed.Root.Name, renamed.RunDir = "network", "network", shortDir(t)
			if _, err := d.Plan(t.Context(), renamed, nil); err == nil || !strings.Contains(err.Error(), kept[0]) {
				t.Errorf("by another name it was planned without what it made: %v", err)
			}
			if len(all.kept) != 1 {
				t.Errorf("others know of %v", all.kept)
			}
			state, err := os.ReadFile(kept[0])
			if err != nil {
				t.Fatal(err)
			}
			lineage := tfjson.TextAt(s.decode(string(state)), "lineage")
			backend.set(false, []byte(strings.Replace(string(state), lineage, "another", 1))) // as a user pushes a first state
			if p := s.replan(d); !p.NoChanges || len(filesIn(t, d.opener.Store().StatesDir())) > 0 {
				t.Errorf("after it was pushed there is %v to do, and kept is %v", entries(p), filesIn(t, d.opener.Store().StatesDir()))
			}
			if left := filesIn(t, d.opener.Store().NotesDir()); len(left) > 0 {
				t.Errorf("an apply that was seen to end is still noted: %v", left)
			}
			if diff := cmp.Diff(all.kept, all.stored); diff != "" {
				t.Errorf("what others know to be stored (-want +got):\n%s", diff)
			}
		})
	}
}

// A saved state stops blocking its root only if an administrator dismisses it, or once other machines have been told
// that it is pushed. Otherwise they would wait for it forever.
func TestAKeptStateIsDealtWithWhereOthersKnow(t *testing.T) {
	t.Parallel()
	const id = "0123456789ab"
	for name, tt := range map[string]struct {
		state         string
		all           known
		refused       bool
		kept, stored  int
		files, asides int
	}{
		"not pushed":                   {state: `{"serial":9,"lineage":"l","outputs":{},"resources":[{}]}`, refused: true, kept: 1, files: 1},
		"nobody can be told":           {state: `{"serial":9,"lineage":"l","outputs":{},"resources":[{}]}`, all: known{fails: errors.New("no ledger")}, refused: true, kept: 1, files: 1},
		"void":                         {state: `{"serial":9,"lineage":"l","outputs":{},"resources":[{}]}`, all: known{void: id}, asides: 1},
		"stored":                       {state: `{"serial":9,"lineage":"l","outputs":{},"resources":[]}`, stored: 1},
		"stored, nobody can be told":   {state: `{"serial":9,"lineage":"l","outputs":{},"resources":[]}`, all: known{fails: errors.New("no ledger")}, refused: true, stored: 1, files: 1},
		"encrypted, others know of it": {state: `{"serial":9,"lineage":"l","encrypted_data":"Wfn0"}`, refused: true, kept: 1, files: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, map[string]string{"roots/net/main.tf": "terraform {\n  backend \"local\" {}\n}\n"})
			s.target.Vars, s.target.UnpushedStates = nil, &tt.all
			d := s.driver()
			if _, err := d.opener.Store().Save(s.target, "local:"+s.target.Root.BackendConfig["path"], id, s.decode(tt.state)); err != nil {
				t.Fatal(err)
			}
			_, err := d.Plan(t.Context(), s.target, nil)
			if (err != nil) != tt.refused {
				t.Errorf("planned: %v, want refused %v", err, tt.refused)
			}
			if tt.kept > 0 && !strings.Contains(err.Error(), "chant unlock "+id) {
				t.Errorf("people are told %v", err)
			}
			asides, err := filepath.Glob(filepath.Join(s.state, "kept-released", "*"))
			if err != nil {
				t.Fatal(err)
			}
			got := [...]int{len(tt.all.kept), len(tt.all.stored), len(filesIn(t, d.opener.Store().StatesDir())), len(asides)}
			if want := [...]int{tt.kept, tt.stored, tt.files, tt.asides}; got != want {
				t.Errorf("kept, stored, files and put aside are %v, want %v", got, want)
			}
		})
	}
}

// A saved state blocks only its own root, not one of the same name in another project or environment. It counts as
// pushed only at its original location, because a pull request's code can choose another.
func TestAKeptStateIsOfOneRoot(t *testing.T) {
	t.Parallel()
	const none = `{"serial":9,"lineage":"l","outputs":{},"resources":[]}`
	const some = `{"serial":9,"lineage":"l","outputs":{},"resources":[{}]}`
	for name, tt := range map[string]struct {
		state, env, project, path string
		refused                   bool
	}{
		"itself":                    {state: some, refused: true},
		"in another project":        {state: some, project: "billing", path: "billing.tfstate"},
		"in another environment":    {state: some, env: "staging"},
		"its state is moved":        {state: some, path: "moved.tfstate", refused: true},
		"its code looks elsewhere":  {state: none, path: "moved.tfstate", refused: true},
		"it is moved to a project":  {state: some, project: "billing", refused: true},
		"nothing was kept but that": {state: none},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const code = "terraform {\n  backend \"local\" {}\n}\n"
			s := newSite(t, map[string]string{"roots/net/main.tf": code, "billing/roots/net/main.tf": code})
			all := &known{}
			s.target.Vars, s.target.UnpushedStates = nil, all
			place := "local:" + s.target.Root.BackendConfig["path"]
			if _, err := s.driver().opener.Store().Save(s.target, place, "0123456789ab", s.decode(tt.state)); err != nil {
				t.Fatal(err)
			}
			s.target.ProjectDir = filepath.Join(s.checkout, tt.project)
			if tt.env == "" {
				tt.env = "prod"
			}
			if tt.path != "" {
				s.target.Root.BackendConfig = map[string]string{"path": filepath.Join(s.state, tt.path)}
			}
			d := s.driver(func(c *Config) { c.Scope = "repo " + tt.env })
			if _, err := d.Plan(t.Context(), s.target, nil); (err != nil) != tt.refused || (len(all.kept) > 0) != tt.refused {
				t.Errorf("planned: %v, want refused %v; others know of %v", err, tt.refused, all.kept)
			}
		})
	}
}

// If a rejected state cannot be saved either, as on a full disk, no machine plans the root until someone confirms the
// backend's state.
func TestAStateThatCantBeKeptIsKnownToOthers(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		way     string // the name of a file that blocks the directory of saved states, or another
		errored map[string]string
		printed bool
	}{
		"no file can be made":       {way: "kept", errored: map[string]string{"roots/net/" + layout.ErroredFile: `{"serial":1,"lineage":"l","resources":[]}`}},
		"half of it was written":    {way: "other", errored: map[string]string{"roots/net/" + layout.ErroredFile: `{"serial":`}},
		"the tool wrote it nowhere": {way: "other", printed: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
			all, d := &known{}, s.driver()
			s.target.UnpushedStates = all
			s.write(s.target.RunDir, map[string]string{unpushed.ApplyDirFile: `{"worktree":"` + s.checkout + `","dir":"roots/net","state":"there","kept":"0123456789ab"}`})
			s.write(s.checkout, tt.errored)
			s.write(d.opener.Host.Config.StateDir, map[string]string{tt.way: "in the way"})
			var out engine.Outcome
			d.opener.Store().SaveErrored(t.Context(), s.target, tt.printed, &out)
			want := filepath.Join(s.checkout, "roots/net", layout.ErroredFile)
			if out.Fault == nil || !slices.Equal(all.kept, []string{"0123456789ab"}) || !slices.Equal(all.files, []string{want}) || !strings.Contains(out.Error, "chant unlock 0123456789ab") {
				t.Errorf("%+v, others know of %v in %v", out, all.kept, all.files)
			}
		})
	}
}

// Terraform prints a state that it cannot write anywhere, and the masked copy is unusable. Even on the same machine,
// the root is then planned only after someone confirms the backend's state.
func TestWhatAnApplyCouldWriteNowhereIsNotMadeAgain(t *testing.T) {
	t.Parallel()
	backend := &stateServer{}
	server := httptest.NewServer(backend)
	t.Cleanup(server.Close)
	root := strings.Replace(failing("mkdir "+layout.ErroredFile), `"local"`, `"http"`, 1)
	s := newSite(t, map[string]string{"roots/net/main.tf": root})
	s.target.Root.BackendConfig = map[string]string{"address": server.URL}
	s.target.Vars = map[string]digest.Value{"net": digest.StringOf("x"), "names": s.decode(`["a"]`)}
	all := &known{}
	s.target.UnpushedStates = all
	d := s.driver()
	p := s.plan(d)
	backend.set(true, nil)
	out, err := d.Apply(t.Context(), p, s.lines.add)
	if err != nil {
		t.Fatal(err)
	}
	if len(all.kept) != 1 || !strings.Contains(out.Error, tfoutput.StateOmitted) || !strings.Contains(out.Error, "chant unlock "+all.kept[0]) {
		t.Fatalf("others know of %v, and people are told %q, %v", all.kept, out.Error, out.Fault)
	}
	backend.set(false, nil)
	again := s.target
	again.RunDir = shortDir(t)
	if _, err := d.Plan(t.Context(), again, nil); err == nil || !strings.Contains(err.Error(), "chant unlock "+all.kept[0]) || len(all.kept) != 1 {
		t.Errorf("it was planned: %v; others know of %v", err, all.kept)
	}
	all.void = all.kept[0]
	again.RunDir = shortDir(t)
	if _, err := d.Plan(t.Context(), again, nil); err != nil {
		t.Errorf("somebody answers for the present state: %v", err)
	}
}

// An encrypted state lists no resources, and must not be mistaken for that of a root that was never applied.
func TestAKeptStateThatIsEncryptedIsNotTakenForOneWithoutResources(t *testing.T) {
	t.Parallel()
	testenv.AlsoWithOpenTofu(t)
	s := newSite(t, map[string]string{"roots/net/main.tf": netRoot})
	d := s.driver()
	kept, err := d.opener.Store().Save(s.target, "elsewhere", "", s.decode(`{"serial":2,"lineage":"l","meta":{},"encrypted_data":"Wfn0","encryption_version":"v0"}`))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := d.Plan(t.Context(), s.target, nil); err == nil || !strings.Contains(err.Error(), kept) || !strings.Contains(err.Error(), "remove it after you push it") {
		t.Errorf("it was planned without what it made: %v", err)
	}
	if files := filesIn(t, d.opener.Store().StatesDir()); len(files) != 1 {
		t.Errorf("kept is %v", files)
	}
}

// A failed apply whose state reached the backend leaves no saved state, whatever files the checkout has.
func TestAFailedApplyWhoseStateIsStoredKeepsNothing(t *testing.T) {
	t.Parallel()
	s := newSite(t, map[string]string{"roots/net/main.tf": failing("exit 1"), "roots/net/" + layout.ErroredFile: `{"version":4}`})
	s.target.Vars = map[string]digest.Value{"net": digest.StringOf("x"), "names": s.decode(`["a"]`)}
	d := s.driver()
	out, err := d.Apply(t.Context(), s.plan(d), s.lines.add)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(d.opener.Store().StatesDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if out.Error == "" || len(filesIn(t, d.opener.Store().StatesDir())) > 0 {
		t.Errorf("%+v, kept is %v", out, filesIn(t, d.opener.Store().StatesDir()))
	}
}
