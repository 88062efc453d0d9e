package forgetest

import "strings"

// JobToken returns a token like that of a GitHub Actions job with this permissions block.
func (in *Installation) JobToken(permissions map[string]string) string {
	granted := map[string]string{"metadata": "read"}
	for name, level := range permissions {
		granted[strings.ReplaceAll(name, "-", "_")] = level
	}
	f := in.app.f
	f.mu.Lock()
	defer f.mu.Unlock()
	token, _ := f.newToken(in, granted, nil)
	return token
}
