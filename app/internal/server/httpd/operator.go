package httpd

import (
	"crypto/subtle"
	"net"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/snippet"
)

// TokenFile is the file in the state directory that has the operator's token, if the server has generated it.
const TokenFile = "pages.token"

// whereTokenIs tells an operator where to find the token. It names no path of the server, because anyone can get this
// answer.
const whereTokenIs = "The operator has it in the settings, or else in the file " + TokenFile + " in the server's state directory. " +
	"If it came from the setup page, run chant setup to get a new one."

// isOperator reports whether a client may see everything. It must send pages.token, as a bearer
// token or a password. A server with neither token nor sign-in trusts clients on its own machine.
func (a *access) isOperator(r *http.Request) bool {
	if len(a.pagesToken) > 0 {
		return a.authorised(r)
	}
	return a.signIn == nil && a.loopback && isLocal(r)
}

func (a *access) authorised(r *http.Request) bool {
	given, found := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !found {
		_, given, _ = r.BasicAuth()
	}
	return subtle.ConstantTimeCompare([]byte(given), a.pagesToken) == 1
}

// isLocal reports whether a request comes from this machine. It rules out DNS rebinding, and a proxy or a tunnel that
// externalUrl does not mention.
func isLocal(r *http.Request) bool {
	proxyHeaders := []string{"Forwarded", "Via", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip"}
	forwarded := slices.ContainsFunc(proxyHeaders, func(name string) bool { return len(r.Header.Values(name)) > 0 })
	return !forwarded && loopbackHost(r.Host)
}

func loopbackHost(host string) bool {
	name, _, err := net.SplitHostPort(host)
	if err != nil {
		name = host
	}
	ip := net.ParseIP(strings.Trim(name, "[]"))
	return name == "localhost" || ip != nil && ip.IsLoopback()
}

func (a *access) askForToken(w http.ResponseWriter, r *http.Request) {
	switch {
	case len(a.pagesToken) > 0:
		w.Header().Set("WWW-Authenticate", `Basic realm="chant", charset="UTF-8"`)
		plain(w, http.StatusUnauthorized, "Authentication required: send pages.token as a bearer token, or as the password with any user name.\n"+whereTokenIs)
	case a.signIn != nil:
		a.out.message(w, r, http.StatusForbidden, "For operators only", "This page needs pages.token, which is not set. To set it, "+addPagesToken())
	default:
		plain(w, http.StatusForbidden, "the pages are open only on a loopback address, and not through a proxy; to open them with a token, "+addPagesToken())
	}
}

// addPagesToken tells an operator to set a token. Anyone can get this answer, so it names no path of the server.
func addPagesToken() string {
	var file snippet.Server
	return file.Block(snippet.Set("pages.token", file.Secret("pages.token"))).Add()
}
