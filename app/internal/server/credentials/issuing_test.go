package credentials

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2/google"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/sealed"
	"github.com/chant-bot/chant/engine/drivers/terraform"
	"github.com/chant-bot/chant/sql/sqltest"
	"github.com/chant-bot/chant/sql/store"
)

const (
	prefix = "repo:github.com/acme/infra:env:prod:phase:apply:entry:default"
	pool   = "projects/1/locations/global/workloadIdentityPools/p/providers/chant"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func keyOf(digit string) func() (sealed.Key, error) {
	return func() (sealed.Key, error) { return sealed.ParseKey([]byte(strings.Repeat(digit, 64))) }
}

func serve(t *testing.T) (*Issuer, stage.Access) {
	t.Helper()
	i := &Issuer{DB: sqltest.Open(t), Key: keyOf("a"), Log: slog.New(slog.DiscardHandler)}
	server := httptest.NewServer(i.Serve(http.NotFoundHandler()))
	t.Cleanup(server.Close)
	i.URL = server.URL
	check(t, i.Prepare(t.Context()))
	repo := engine.Repo{Instance: engine.Instance{Host: "github.com"}, Owner: "Acme", Name: "infra"}
	return i, stage.Access{Repo: repo, Env: "prod", Kind: stage.ForApply, Roots: []string{"net"}, Step: t.TempDir()}
}

// verified returns a token's subject, or why a client without cached keys refuses it.
func verified(ctx context.Context, i *Issuer, audience, token string) string {
	provider, err := oidc.NewProvider(ctx, i.URL)
	if err != nil {
		return err.Error()
	}
	parsed, err := provider.Verifier(&oidc.Config{ClientID: audience}).Verify(ctx, token)
	if err != nil {
		return err.Error()
	}
	return parsed.Subject
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	check(t, err)
	return string(text)
}

func TestEachCloudGetsItsOwnToken(t *testing.T) {
	t.Parallel()
	i, a := serve(t)
	pairs, done, err := i.Login(t.Context(), config.CredentialsSet{AWSRole: "r", GoogleProvider: pool, AzureClient: "c", AzureTenant: "t"}, a, nil)
	check(t, err)
	if got := verified(t.Context(), i, "sts.amazonaws.com", read(t, valueOf(pairs, "AWS_WEB_IDENTITY_TOKEN_FILE"))); got != prefix+":root:net" {
		t.Errorf("AWS: %s", got)
	}
	if got := verified(t.Context(), i, "api://AzureADTokenExchange", read(t, valueOf(pairs, "ARM_OIDC_TOKEN_FILE_PATH"))); got != prefix {
		t.Errorf("Azure: %s", got)
	}
	if got := exec.Mask("a "+read(t, valueOf(pairs, "AWS_WEB_IDENTITY_TOKEN_FILE"))+" b", terraform.CredentialSecrets(pairs)); got != "a *** b" {
		t.Errorf("a log shows %s", got)
	}
	sts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"access_token": %q, "expires_in": 3600}`, verified(r.Context(), i, "https:"+r.FormValue("audience"), r.FormValue("subject_token")))
	}))
	defer sts.Close()
	before, after, found := strings.Cut(read(t, valueOf(pairs, "GOOGLE_APPLICATION_CREDENTIALS")), "https://sts.googleapis.com")
	account, err := google.CredentialsFromJSONWithType(t.Context(), []byte(before+sts.URL+after), google.ExternalAccount, "scope")
	if !found || err != nil {
		t.Fatalf("%s: %v", before, err)
	}
	if token, err := account.TokenSource.Token(); err != nil || token.AccessToken != prefix+":root:net" {
		t.Errorf("Google: %+v, %v", token, err)
	}
	done()
	if _, err := os.Stat(valueOf(pairs, "AWS_WEB_IDENTITY_TOKEN_FILE")); err == nil {
		t.Error("the token outlasts its step")
	}
	if _, _, err := i.Login(t.Context(), config.CredentialsSet{AWSRole: "r"}, a, []string{"AWS_ACCESS_KEY_ID=k"}); !strings.Contains(fmt.Sprint(err), "remove one") {
		t.Errorf("a key beside a role: %v", err)
	}
}

func TestARootsNameCannotForgeASubject(t *testing.T) {
	t.Parallel()
	a := stage.Access{Kind: stage.ForPlan, Roots: []string{"x:phase:apply", "a+b c", "m/r"}}
	if got := subject(a); !strings.HasSuffix(got, ":root:x%3Aphase%3Aapply+a%2Bb%20c+m/r") {
		t.Error(got)
	}
	a.Roots = []string{strings.Repeat("r", 300)}
	if len(subject(a)) != 255 {
		t.Error(subject(a))
	}
}

func TestRotation(t *testing.T) {
	t.Parallel()
	i, a := serve(t)
	replica := *i
	check(t, replica.Prepare(t.Context()))
	stored, _ := store.NewSettings(i.DB).Get(t.Context(), keysRow)
	public, _ := i.publicKeys(httptest.NewRequest(http.MethodGet, "/", nil))
	if bytes.Contains(stored, []byte(`"kty"`)) || bytes.Contains(public, []byte(`"d"`)) {
		t.Fatal("a private key is readable")
	}
	var tokens []string
	for _, step := range []struct {
		revoke bool
		valid  string
	}{{false, "[true]"}, {false, "[false true]"}, {true, "[false false false]"}} {
		token, err := replica.sign(t.Context(), a, "x")
		check(t, err)
		tokens = append(tokens, token)
		check(t, i.Rotate(t.Context(), step.revoke))
		var valid []bool
		for _, token := range tokens {
			valid = append(valid, verified(t.Context(), i, "x", token) == subject(a))
		}
		if fmt.Sprint(valid) != step.valid {
			t.Errorf("got %v, want %+v", valid, step)
		}
	}
	replica.Key = keyOf("b")
	if !strings.Contains(fmt.Sprint(replica.Prepare(t.Context())), "same setupKey") {
		t.Error("a replica with another key starts")
	}
}

func TestTokensAreRenewedAfterARestart(t *testing.T) {
	t.Parallel()
	i, a := serve(t)
	renewed := make(chan bool, 1000)
	vault := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var fields map[string]string
		json.NewDecoder(r.Body).Decode(&fields)
		if r.URL.Path == "/v1/auth/token/renew-self" && r.Header.Get("X-Vault-Token") == "hvs.1" {
			renewed <- true
		} else if r.URL.Path != "/v1/auth/ci/login" || fields["role"] != "apply" || verified(r.Context(), i, "vault", fields["jwt"]) != subject(a) {
			http.Error(w, `{"errors": ["role could not be found"]}`, http.StatusBadRequest)
			return
		}
		fmt.Fprint(w, `{"auth": {"client_token": "hvs.1", "lease_duration": 600, "renewable": true}}`)
	}))
	defer vault.Close()
	set, own := config.CredentialsSet{AWSRole: "r", VaultRole: "ci/apply"}, []string{"VAULT_ADDR=" + vault.URL}
	if _, _, err := i.Login(t.Context(), config.CredentialsSet{VaultRole: "other"}, a, own); !strings.Contains(fmt.Sprint(err), "could not be found") {
		t.Errorf("another role: %v", err)
	}
	pairs, done, err := i.Login(t.Context(), set, a, own)
	check(t, err)
	mounted := t.TempDir() + "/token" // a hard link, as a sandbox mounts the file and not its name
	file := valueOf(pairs, "AWS_WEB_IDENTITY_TOKEN_FILE")
	check(t, os.Link(file, mounted))
	done()
	check(t, os.Mkdir(filepath.Dir(file), 0o700)) // as a killed server leaves it
	check(t, os.Link(mounted, file))

	i.renewEvery = 10 * time.Millisecond
	pairs, done, err = i.Login(t.Context(), set, a, own)
	check(t, err)
	first := read(t, mounted)
	for range len(renewed) + 2 {
		<-renewed
	}
	done()
	if last := read(t, mounted); last == first || verified(t.Context(), i, awsAudience, last) != subject(a) || valueOf(pairs, "VAULT_TOKEN") != "hvs.1" {
		t.Errorf("the token was not renewed, with %v", pairs)
	}
}
