package transport

import (
	"fmt"
	"net/url"
	"strings"
)

// Address parses the URL of a forge's API, and makes its path end with a slash. It must be http or https, and have no
// credentials, which would show in errors.
func Address(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || u.User != nil {
		return nil, fmt.Errorf("API address %q is not a plain http(s) URL", text)
	}
	u.Path = strings.TrimRight(u.Path, "/") + "/"
	return u, nil
}

// Root returns a forge's base URL, without a trailing slash: the API's URL, text, without its suffix path.
func Root(text, path string) (*url.URL, error) {
	u, err := Address(text)
	if err != nil {
		return nil, err
	}
	root, found := strings.CutSuffix(u.Path, path)
	if !found {
		return nil, fmt.Errorf("API address %q does not end in %s", text, path)
	}
	u.Path = root
	return u, nil
}
