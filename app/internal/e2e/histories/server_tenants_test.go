//go:build e2e || soak

package histories

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
)

// Tenants are roots that a rule declares from a list. They share their code, and each gets its size from its vars.
const (
	firstTenant  = "prod-one"
	secondTenant = "prod-two"
	tenantsFile  = "tenants.yaml"
	imageFile    = "service/image.tf"
	scriptFile   = "service/script.tf"

	sharedImage  = "service/image"  // an edit changes every tenant
	sharedScript = "service/script" // an edit has an empty plan, and runs with a tenant's next change

	deniedResource = "prod-app/worker"
)

var (
	tenants = []string{firstTenant, secondTenant}
	// guardians are the code owners, and the owners of the policy.
	guardians = []string{"carol", outsider}

	imageVersion  = regexp.MustCompile(`/image=\d+`)
	writtenScript = regexp.MustCompile(sharedScript + `=\d+`)
)

func scriptLog(root string) string { return stateFile(root) + ".script" }

func tenantLine(root string, version int) string {
	return fmt.Sprintf("%s: {size: \"%[1]s/size=%d\"}\n#\n#\n", root, version)
}

// newService returns the code of the tenants.
func newService(world string) checkout {
	return checkout{
		"service/main.tf": "variable \"name\" {}\nvariable \"size\" {}\n" + resource("size", "var.size"),
		imageFile:         resource("image", `"${var.name}/image=0"`),
		scriptFile: fmt.Sprintf(`resource "terraform_data" "script" {
  triggers_replace = [terraform_data.size.input, terraform_data.image.input]
  provisioner "local-exec" {
    command = "printf %s=0 >'%s'"
  }
}
`, sharedScript, filepath.Join(world, scriptLog("${var.name}"))),
	}
}

// addGuards adds the tenants, owners and policy of a history to what chant init wrote. account is the prefix of account
// names.
func (c checkout) addGuards(h serverHistory, world, account string) {
	insert := func(file, after, text string) { c[file] = strings.Replace(c[file], after, after+text, 1) }
	if h.has(withTenants) {
		maps.Copy(c, newService(world))
		c["service/backend.tf"] = "terraform {\n  backend \"local\" {}\n}\n"
		c[tenantsFile] = tenantLine(firstTenant, 0)
		insert(configFile, `"rules": [`, fmt.Sprintf(`
      {"dir": "service", "each": {"t": {"file": %q}}, "name": "{t}", "vars": {"name": "{t}", "size": "{t.size}"}, "backendConfig": {"path": %q}},`,
			tenantsFile, filepath.Join(world, stateFile("{t}"))))
	}
	if h.has(withOwners) {
		c["CODEOWNERS"] = fmt.Sprintf("/envs/prod/db/ @%s\n/%s @%[1]s\n", strings.Join(guardians, " @"), tenantsFile)
		insert(workspaceFile, `"x-bot": {`, `"owners": [{"name": "teams", "codeowners": "CODEOWNERS"}],`)
	}
	if h.has(withPolicy) {
		// The policy denies a plan that has an old and a new value of worker.
		c["policy.sh"] = `[ "$(grep -o 'worker=[0-9]*' "$PLAN_JSON" | sort -u | wc -l)" -lt 2 ]` + "\n"
		insert(workspaceFile, `"x-bot": {`, `"policies": [{"name": "workers", "command": "sh policy.sh", "files": ["policy.sh"], "owners": ["`+account+strings.Join(guardians, `", "`+account)+`"]}],`)
	}
}

// tenantInputs returns the size and the image of each tenant.
func (c checkout) tenantInputs() (inputs []input) {
	for _, match := range writtenInput.FindAllStringSubmatch(c[tenantsFile], -1) {
		size := input(match[1])
		inputs = append(inputs, size, input(size.root()+imageVersion.FindString(c[imageFile])))
	}
	return inputs
}

func (c checkout) script() input { return input(writtenScript.FindString(c[scriptFile])) }

// editTenants makes the part of a move that is about tenants.
func (c checkout) editTenants(m move, version int) {
	if c[tenantsFile] == "" {
		return
	}
	if m.act == addsTenant && !strings.Contains(c[tenantsFile], secondTenant) {
		c[tenantsFile] += tenantLine(secondTenant, version)
	}
	for _, name := range m.resources {
		value := fmt.Sprintf("%s=%d", name, version)
		switch name {
		case sharedImage:
			c[imageFile] = imageVersion.ReplaceAllString(c[imageFile], fmt.Sprint("/image=", version))
		case sharedScript:
			c[scriptFile] = writtenScript.ReplaceAllString(c[scriptFile], value)
		default:
			c[tenantsFile] = regexp.MustCompile(name+`=\d+`).ReplaceAllString(c[tenantsFile], value)
		}
	}
}
