package credentials

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"strings"
	"time"
)

const vaultAudience = "vault"

// vault is a session with Vault. Its provider takes no role from the environment, so the server logs in.
type vault struct {
	client             *http.Client
	address, namespace string
	auth               vaultAuth
}

type vaultAuth struct {
	Token     string `json:"client_token"`
	Renewable bool   `json:"renewable"`
}

func loginToVault(ctx context.Context, pairs []string, role, token string) (_ *vault, err error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DisableKeepAlives: true}
	if file := valueOf(pairs, "VAULT_CACERT"); file != "" {
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
		if bundle, err := os.ReadFile(file); err != nil || !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(bundle) {
			return nil, errors.New("VAULT_CACERT does not name a readable file of PEM certificates")
		}
	}
	v := &vault{
		client:  &http.Client{Transport: transport, Timeout: 30 * time.Second},
		address: strings.TrimRight(valueOf(pairs, "VAULT_ADDR"), "/"), namespace: valueOf(pairs, "VAULT_NAMESPACE"),
	}
	mount, role := path.Split(role)
	v.auth, err = v.post(ctx, cmp.Or(mount, "jwt/")+"login", map[string]string{"role": role, "jwt": token})
	return v, err
}

// renew extends the token's lifetime, and does nothing on a nil receiver. The token is never revoked, because a saved
// plan may hold secrets that would expire with it.
func (v *vault) renew(ctx context.Context) (err error) {
	if v != nil && v.auth.Renewable {
		_, err = v.post(ctx, "token/renew-self", map[string]string{})
	}
	return err
}

func (v *vault) post(ctx context.Context, endpoint string, fields map[string]string) (vaultAuth, error) {
	body, jsonErr := json.Marshal(fields)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, v.address+"/v1/auth/"+endpoint, bytes.NewReader(body))
	if err := errors.Join(jsonErr, err); err != nil {
		return vaultAuth{}, err
	}
	req.Header.Set("X-Vault-Token", v.auth.Token)
	req.Header.Set("X-Vault-Namespace", v.namespace)
	res, err := v.client.Do(req)
	if err != nil {
		return vaultAuth{}, err
	}
	defer res.Body.Close()
	var answer struct {
		Auth   vaultAuth `json:"auth"`
		Errors []string  `json:"errors"`
	}
	if json.NewDecoder(io.LimitReader(res.Body, 1<<20)).Decode(&answer) != nil || answer.Auth.Token == "" {
		return vaultAuth{}, fmt.Errorf("auth/%s of Vault answered %s: %s", endpoint, res.Status, strings.Join(answer.Errors, "; "))
	}
	return answer.Auth, nil
}
