package credentials

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/config"
)

// Vendor is a cloud that fetches the issuer's keys from the internet. Vault is not one, because it accepts any address
// that it can reach.
type Vendor struct {
	Name string

	uses      func(config.CredentialsSet) bool
	maxLength int // of the issuer's URL; 0 if none is documented
	noPort    bool
	// ifPrivate is the advice for an operator whose server has a private address.
	ifPrivate string
}

// AWS is the vendor of AWSTrust.
var AWS = Vendor{Name: "AWS", uses: func(s config.CredentialsSet) bool { return s.AWSRole != "" }, maxLength: 255, noPort: true}

var vendors = []Vendor{
	AWS,
	{Name: "Azure", uses: func(s config.CredentialsSet) bool { return s.AzureClient != "" }, maxLength: 600},
	{Name: "Google Cloud", uses: func(s config.CredentialsSet) bool { return s.GoogleProvider != "" }, ifPrivate: " unless you upload the keys to its provider"},
}

// VendorsOf returns the vendors in which the entries have roles.
func VendorsOf(entries []config.Credentials) []Vendor {
	return slices.DeleteFunc(slices.Clone(vendors), func(v Vendor) bool {
		return !slices.ContainsFunc(entries, func(e config.Credentials) bool { return v.uses(e.Plan) || v.uses(e.Apply) })
	})
}

// AddressFix is the advice that goes with a Refusal.
const AddressFix = "set externalUrl to a public https address on the default port; only /.well-known/ below it must be open to the internet"

// Refusal says why the vendor cannot trust an issuer, or is empty. It judges only the text:
// a name may resolve differently here than on the internet. Every vendor accepts a path.
func (v Vendor) Refusal(issuer string) string {
	u, err := url.Parse(issuer)
	if err != nil {
		return v.Name + " cannot accept externalUrl as an issuer: it is not a URL"
	}
	var reasons []string
	if u.Scheme != "https" {
		reasons = append(reasons, "it needs https")
	}
	if v.noPort && u.Port() != "" {
		reasons = append(reasons, "it allows no port")
	}
	if v.maxLength > 0 && len(issuer) > v.maxLength {
		reasons = append(reasons, fmt.Sprintf("it allows %d characters", v.maxLength))
	}
	if isPrivate(u.Hostname()) {
		reasons = append(reasons, "it cannot reach a private host"+v.ifPrivate)
	}
	if len(reasons) == 0 {
		return ""
	}
	return fmt.Sprintf("%s cannot accept the issuer %s: %s", v.Name, u.Redacted(), strings.Join(reasons, ", and "))
}

var (
	sharedAddresses = netip.MustParsePrefix("100.64.0.0/10") // the range of carrier NAT and overlay networks
	privateDomains  = []string{".localhost", ".local", ".localdomain", ".internal", ".home.arpa", ".lan", ".corp", ".svc", ".test", ".invalid"}
)

func isPrivate(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return !ip.IsGlobalUnicast() || ip.IsPrivate() || sharedAddresses.Contains(ip.Unmap())
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return !strings.Contains(host, ".") || slices.ContainsFunc(privateDomains, func(domain string) bool { return strings.HasSuffix(host, domain) })
}

// UsesEmulator reports whether the sets with an AWS role all send their tokens to a private STS.
func UsesEmulator(sets [][]string) bool {
	sets = slices.DeleteFunc(slices.Clone(sets), func(pairs []string) bool { return valueOf(pairs, "AWS_WEB_IDENTITY_TOKEN_FILE") == "" })
	return len(sets) > 0 && !slices.ContainsFunc(sets, func(pairs []string) bool {
		sts, err := url.Parse(valueOf(pairs, "AWS_ENDPOINT_URL_STS"))
		return err != nil || sts.Host == "" || !isPrivate(sts.Hostname())
	})
}
