package httpd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/app/internal/server/signin"
	"github.com/chant-bot/chant/app/internal/server/storage"
	"github.com/chant-bot/chant/forges"
	"github.com/chant-bot/chant/sql/store"
)

// viewer is who has sent a request. Handlers get it only from allow.
type viewer struct {
	operator    bool          // sent pages.token, or is on loopback of a server without sign-in
	user        *signin.User  // nil if not signed in
	token       *signin.Token // nil unless a client of the API sent its forge token
	permissions map[string]forges.Permission
	unchecked   error // why the forge did not answer for some repository
	// teamsUnchecked reports that the forge did not answer about a team, so that a list does not wait for it again.
	teamsUnchecked bool
	// pressed is the action of the button that has led to this request, or "".
	pressed string
	// only has the repositories that a request to the API is about. It is nil for a page.
	only map[string]bool
}

type viewerKey struct{}

func viewerOf(r *http.Request) *viewer {
	if v, ok := r.Context().Value(viewerKey{}).(*viewer); ok {
		return v
	}
	return &viewer{}
}

// hasAccount reports whether the forge decides what the viewer may do.
func (v *viewer) hasAccount() bool { return v.user != nil || v.token != nil }

func (v *viewer) reads(repoKey string) bool {
	if v.only != nil && !v.only[repoKey] {
		return false
	}
	return v.operator || v.permissions[repoKey] == forges.Read || v.writes(repoKey)
}

// readsLogs reports whether the viewer may read logs, which needs more than read access. A log has whatever a
// provisioner or a hook printed, and every account may read a public repository.
func (v *viewer) readsLogs(repoKey string) bool { return v.operator || v.writes(repoKey) }

// writes reports whether the viewer may write to a repository. It only decides whether buttons are shown, because the
// forge is asked again when one is pressed.
func (v *viewer) writes(repoKey string) bool {
	return v.permissions[repoKey] == forges.Write || v.permissions[repoKey] == forges.Admin
}

// An accessCheck decides whether a viewer may use a route, and looks up the permissions that its handler needs.
type accessCheck func(*http.Request, *viewer) error

var (
	errOperatorOnly = errors.New("for operators only")
	errNoAccess     = errors.New("no access to the repository")
	errNoLogAccess  = errors.New("no access to the repository's logs")
	errUnchecked    = errors.New("cannot check the permission")
	errBadCSRF      = errors.New("missing or wrong CSRF token")
	errNoLogYet     = errors.New("no log yet")
)

// access decides who a client is and what they may see, and signs users in and out.
type access struct {
	catalog     *catalog
	out         *renderer
	facts       *storage.Facts
	inbox       store.Deliveries
	log         *slog.Logger
	loopback    bool
	pagesToken  []byte
	permissions *signin.Permissions
	repos       store.Repos
	signIn      *signin.Service
}

// allow runs an access check. Every protected page goes through it, as every API route goes through allowCall.
func (a *access) allow(check accessCheck, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		v, err := a.authorize(r, check)
		r = r.WithContext(context.WithValue(r.Context(), viewerKey{}, v))
		if err != nil {
			a.refuse(w, r, err)
			return
		}
		v.pressed = a.takePress(w, r)
		next(w, r)
	}
}

func (a *access) authorize(r *http.Request, check accessCheck) (*viewer, error) {
	v := &viewer{operator: a.isOperator(r), permissions: map[string]forges.Permission{}}
	err := errOperatorOnly
	if a.signIn != nil {
		v.user, err = a.signIn.User(r)
	}
	// Browsers resend pages.token on their own, so only a user with a CSRF token can post.
	posts := r.Method == http.MethodPost
	switch {
	case v.user == nil && (posts || !v.operator):
		return v, err
	case posts && !v.user.SentCSRF(r):
		return v, errBadCSRF
	}
	return v, check(r, v)
}

func anyViewer(*http.Request, *viewer) error { return nil }

func operatorOnly(_ *http.Request, v *viewer) error {
	if !v.operator {
		return errOperatorOnly
	}
	return nil
}

// listTimeout limits how long a list waits for the forge.
const listTimeout = 15 * time.Second

// filtered is the access check of a list. Its handler must leave out what viewer.reads denies.
func (a *access) filtered(r *http.Request, v *viewer) error {
	if !v.hasAccount() {
		return nil
	}
	repos, err := a.repos.List(r.Context())
	if err == nil {
		a.askAbout(r, v, repos)
	}
	return err
}

// askAbout looks up the viewer's permissions. If one is missing, it sets v.unchecked.
func (a *access) askAbout(r *http.Request, v *viewer, repos []store.Repo) {
	permissions, errs := make([]forges.Permission, len(repos)), make([]error, len(repos))
	ctx, cancel := context.WithTimeout(r.Context(), listTimeout)
	defer cancel()
	var asking errgroup.Group
	asking.SetLimit(8)
	for i, repo := range repos {
		asking.Go(func() error {
			permissions[i], errs[i] = a.permission(ctx, v, repo)
			return errs[i]
		})
	}
	v.unchecked = asking.Wait()
	if v.unchecked != nil && v.user != nil {
		a.log.Warn("cannot check a user's permission", "user", v.user.Login, "error", v.unchecked)
	}
	for i, repo := range repos {
		v.permissions[repo.Key()] = permissions[i]
	}
}

func (a *access) permission(ctx context.Context, v *viewer, repo store.Repo) (forges.Permission, error) {
	if v.token != nil {
		return v.token.Permission(ctx, repo.Repo)
	}
	return a.permissions.Of(ctx, v.user, repo.Repo)
}

// readerOf is the access check of a route about one repository. Only operators may see data of an unknown repository.
func (a *access) readerOf(repoKey func(*http.Request) (string, error)) accessCheck {
	return func(r *http.Request, v *viewer) error {
		if !v.hasAccount() {
			return nil
		}
		err := a.lookUp(r, v, repoKey)
		if v.operator { // an operator's permission only decides which buttons are shown
			return nil
		}
		return err
	}
}

// logReader is the access check of a route that serves only a log.
func (a *access) logReader(r *http.Request, v *viewer) error {
	if v.operator {
		return nil
	}
	key, err := a.repoOfLog(r)
	if err != nil {
		return err
	}
	if err := a.lookUp(r, v, func(*http.Request) (string, error) { return key, nil }); err != nil {
		return err
	}
	if !v.readsLogs(key) {
		return errNoLogAccess
	}
	return nil
}

func (a *access) lookUp(r *http.Request, v *viewer, repoKey func(*http.Request) (string, error)) error {
	key, err := repoKey(r)
	if err != nil {
		return err
	}
	repo, err := a.repos.Get(r.Context(), key)
	if errors.Is(err, store.ErrNotFound) {
		return errNoAccess
	}
	if err != nil {
		return err
	}
	v.permissions[key], err = a.permission(r.Context(), v, repo)
	if err != nil {
		return fmt.Errorf("%w: %w", errUnchecked, err)
	}
	if !v.reads(key) {
		return errNoAccess
	}
	return nil
}

func (a *access) repoOfRun(r *http.Request) (string, error) {
	id, err := pathID(r)
	if err != nil {
		return "", err
	}
	return a.facts.Runs.RepoKey(r.Context(), id)
}

func (a *access) repoOfPlan(r *http.Request) (string, error) {
	id, err := pathID(r)
	if err != nil {
		return "", err
	}
	row, _, err := a.facts.Plan(r.Context(), id)
	return row.RepoKey, err
}

func (a *access) repoOfLog(r *http.Request) (string, error) {
	logs, err := store.NewStepLogs(a.facts.DB).List(r.Context(), logKey(r), 1)
	if err != nil {
		return "", err
	}
	if len(logs) == 0 {
		return "", errNoLogYet
	}
	return logs[0].RepoKey, nil
}

func (a *access) repoOfDelivery(r *http.Request) (string, error) {
	id, err := pathID(r)
	if err != nil {
		return "", err
	}
	d, err := a.inbox.Get(r.Context(), id)
	return d.Repo.Key(), err
}

func (a *access) repoOfReport(r *http.Request) (string, error) {
	row, _, err := a.catalog.report(r)
	if err != nil {
		return "", err
	}
	repos, err := a.repos.List(r.Context())
	return repoNamed(repos, row.Repo), err
}

func repoOfForm(r *http.Request) (string, error) { return r.PostFormValue("repo"), nil }

// repoNamed finds the key of owner/name, or "" unless exactly one repository has that name.
// A report does not say which forge it is from.
func repoNamed(repos []store.Repo, name string) string {
	repos = slices.DeleteFunc(slices.Clone(repos), func(r store.Repo) bool { return !strings.EqualFold(r.FullName(), name) })
	if len(repos) != 1 {
		return ""
	}
	return repos[0].Key()
}

// maxScanned limits the rows that one request reads to fill a list, unless the viewer searches it.
const maxScanned = 5000

// readable pages through a list, newest first, and returns up to limit rows that the viewer may read
// and that match. older is the ID to continue from, or 0 at the end.
func readable[T any](r *http.Request, limit int, list func(before int64, limit int) ([]T, error), identify func(T) (id int64, repoKey string, matches bool)) (rows []T, older int64, err error) {
	older = before(r)
	for scanned, size := 0, limit; scanned < maxScanned || query(r) != ""; scanned, size = scanned+size, 1000 {
		page, err := list(older, size)
		if err != nil {
			return nil, 0, err
		}
		for _, row := range page {
			id, key, matches := identify(row)
			if older = id; matches && viewerOf(r).reads(key) {
				rows = append(rows, row)
			}
			if len(rows) == limit {
				return rows, older, nil
			}
		}
		if len(page) < size {
			return rows, 0, nil
		}
	}
	return rows, older, nil
}

// refuse answers a request that authorize denied.
func (a *access) refuse(w http.ResponseWriter, r *http.Request, err error) {
	switch {
	case errors.Is(err, errOperatorOnly):
		a.askForToken(w, r)
	case errors.Is(err, signin.ErrAnonymous):
		a.signInPage(w, r, http.StatusUnauthorized, "")
	case errors.Is(err, signin.ErrExpired):
		a.signInPage(w, r, http.StatusUnauthorized, "Your sign-in has expired. Sign in again.")
	case errors.Is(err, errBadCSRF):
		a.out.message(w, r, http.StatusForbidden, "Nothing was done", "The form is outdated or came from another site. Reload the page and try again.")
	case errors.Is(err, errNoAccess):
		user := viewerOf(r).user
		a.out.message(w, r, http.StatusForbidden, "No access",
			fmt.Sprintf("Your account, %s on %s, does not have read access to the repository of this page.", user.Login, user.Instance.Host))
	case errors.Is(err, errNoLogAccess):
		user := viewerOf(r).user
		a.out.message(w, r, http.StatusForbidden, "No access",
			fmt.Sprintf("Logs need write permission on the repository. Your account, %s on %s, can only read it. Ask an administrator of the repository for that permission.",
				user.Login, user.Instance.Host))
	case errors.Is(err, errUnchecked):
		a.log.Warn("cannot check a user's permission", "path", r.URL.Path, "error", err)
		a.out.message(w, r, http.StatusServiceUnavailable, "Cannot check your access", "The forge did not answer. Try again in a minute.")
	case errors.Is(err, errNoLogYet): // a status links to the log before the job starts
		page := pages.Logs{Frame: a.out.frame(r, "Log", "runs")}
		page.Refresh, page.Every = followOutput, followOutput
		a.out.render(w, r, http.StatusOK, page)
	default:
		a.out.fail(w, r, err)
	}
}
