package kubectl

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform"
)

// configure builds kubectl's environment. The other credentials are for its exec plugins.
func (c *client) configure(credentials []string, contextName string) error {
	pairs := slices.Concat(c.rt.Env, credentials)
	c.secrets = append(c.secrets, terraform.CredentialSecrets(pairs)...)
	c.env = exec.BaseEnv(c.dir, c.dir)
	kubeconfig := ""
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		if slices.Contains([]string{"PATH", "HOME", "TMPDIR", "KUBERC"}, key) || strings.HasPrefix(key, "LD_") {
			return userError("%s cannot be set for kubectl; remove it from the credentials", key)
		}
		if key == "KUBECONFIG" {
			kubeconfig = value
			continue
		}
		shared, err := c.files.Env(pair)
		if err != nil {
			return err
		}
		c.env = append(c.env, shared...)
	}
	if kubeconfig == "" {
		return userError("kubectl-apply needs a kubeconfig; set KUBECONFIG to its absolute path in the plan and apply credentials")
	}
	config, err := c.readKubeconfig(kubeconfig)
	if err != nil {
		return err
	}
	return c.useContext(config, cmp.Or(contextName, config.current))
}

// kubeconfig is the merged files of KUBECONFIG. The first definition of a name wins.
type kubeconfig struct {
	current string
	entries map[string]configEntry // by "cluster/NAME", "context/NAME" and "user/NAME"
}

type configEntry struct {
	digest.Value
	dir string // of its file, for relative paths
}

func (c *client) readKubeconfig(paths string) (kubeconfig, error) {
	config := kubeconfig{entries: map[string]configEntry{}}
	for _, path := range slices.Backward(strings.FieldsFunc(paths, func(r rune) bool { return r == filepath.ListSeparator })) {
		if err := c.files.Check("KUBECONFIG", path); err != nil {
			return config, err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return config, userError("KUBECONFIG names a file that chant cannot read; check its permissions")
		}
		docs, err := parseDocuments("KUBECONFIG", data)
		if err != nil {
			return config, err
		}
		for _, doc := range docs {
			config.current = cmp.Or(text(doc.Value, "current-context"), config.current)
			for _, section := range []string{"cluster", "context", "user"} {
				for _, item := range items(doc.Get(section + "s")) {
					config.entries[section+"/"+text(item, "name")] = configEntry{item.Get(section), filepath.Dir(path)}
				}
			}
		}
	}
	return config, nil
}

// useContext writes a kubeconfig with one context. It insists on a server, because kubectl
// would otherwise fall back to localhost or to the cluster that chant runs in.
func (c *client) useContext(config kubeconfig, name string) error {
	selected, ok := config.entries["context/"+name]
	if !ok {
		return userError(`the kubeconfig has no context %q; correct its current-context or the step's "context"`, name)
	}
	cluster, err := c.shareFiles(config.entries["cluster/"+text(selected.Value, "cluster")], "certificate-authority")
	if err != nil {
		return err
	}
	server, err := url.Parse(text(cluster, "server"))
	if err != nil || server.Hostname() == "" {
		return userError("the kubeconfig has no server URL for the context %q; add one to its cluster", name)
	}
	server.User = nil
	c.serverPath = strings.TrimSuffix(server.EscapedPath(), "/")
	c.server, c.namespace = strings.TrimSuffix(server.String(), "/"), cmp.Or(text(selected.Value, "namespace"), "default")
	entry := config.entries["user/"+text(selected.Value, "user")]
	user, err := c.shareFiles(entry, "client-certificate", "client-key", "tokenFile")
	if err != nil {
		return err
	}
	if strings.Contains(text(user, "exec", "command"), "/") {
		plugin, err := c.shareFiles(configEntry{user.Get("exec"), entry.dir}, "command")
		if err != nil {
			return err
		}
		user = with(user, fields{"exec": plugin})
	}
	c.secrets = append(c.secrets, scalars(with(user, fields{"exec": user.Get("exec").Get("env"), "as": {}, "username": {}}))...)
	origin := with(cluster, fields{"server": digest.StringOf(server.Scheme + "://" + server.Host)})
	if c.serverPath == "" {
		origin = cluster
	}
	path, err := c.write("kubeconfig", fmt.Appendf(nil, `{"apiVersion": "v1", "kind": "Config", "current-context": "chant",
		"contexts": [{"name": "chant", "context": {"cluster": "chant", "user": "chant", "namespace": %s}}],
		"clusters": [{"name": "chant", "cluster": %s}, {"name": "origin", "cluster": %s}],
		"users": [{"name": "chant", "user": %s}]}`, digest.StringOf(c.namespace), cluster, origin, user))
	c.env = append(c.env, "KUBECONFIG="+path)
	return err
}

func (c *client) shareFiles(e configEntry, keys ...string) (digest.Value, error) {
	shared := fields{}
	for _, key := range keys {
		path := text(e.Value, key)
		if path == "" {
			continue
		}
		if !filepath.IsAbs(path) {
			path = filepath.Join(e.dir, path)
		}
		path, err := c.files.Share("the kubeconfig's "+key, path, path)
		if err != nil {
			return digest.Value{}, err
		}
		shared[key] = digest.StringOf(path)
	}
	return with(e.Value, shared), nil
}
