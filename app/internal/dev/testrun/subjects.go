package main

// This file says which tests a change to each path calls for.

// subject holds patterns of the packages in which to run make e2e and make e2e-moved.
type subject struct{ e2e, moved []string }

// everything is the pattern for all of make e2e.
const everything = "..."

var approving = []string{
	"engine/cover", "engine/gate", "engine/applygates", "engine/lineage", "engine/rootstate", "app/internal/guards",
	"app/internal/stages/applying", "app/internal/stages/approving", "app/internal/stages/executor", "app/internal/stages/recording",
}

var subjects = map[string]subject{
	"go.sum":                    {e2e: []string{everything}},
	"go.mod":                    {e2e: []string{everything}},
	".tools/install":            {e2e: []string{everything}},
	".tools/github-api":         {moved: []string{"forges/forgetest"}},
	".tools/gitlab-ci-local":    {moved: []string{pipelines}},
	".tools/webhook-examples":   {e2e: []string{"webhooks/*"}},
	".ci/dist":                  {e2e: []string{"app/internal/dev/dist"}},
	".ci/laptop":                {e2e: []string{"app/internal/dev/dist"}},
	".ci/notices":               {e2e: []string{"app/internal/dev/dist"}},
	".ci/version":               {e2e: []string{"app/internal/dev/dist"}},
	".goreleaser.yaml":          {e2e: []string{"app/internal/dev/dist"}},
	".container":                {e2e: []string{"engine/drivers/terraform/internal/versions"}},
	"charts":                    {e2e: []string{"app/internal/dev/dist"}, moved: []string{"app/internal/e2e/chart"}},
	"docs/concepts/composed.md": {moved: []string{"app/demo"}},
	"docs/guides/pipelines.md":  {e2e: []string{"cmd/chant"}},
	"docs/reference/kubernetes-plan-policy.yaml": {moved: []string{"app/internal/kinds/kubectl"}},
	"examples":            {e2e: []string{"app/cli", "cmd/chant"}, moved: []string{"app/demo"}},
	"examples/aws-estate": {moved: []string{gitea}},
	"examples/mixed":      {moved: []string{soundness}},

	"app":                             {e2e: []string{"app", scenarios, soundness}},
	"app/cli":                         {e2e: []string{"cmd/chant", scenarios}},
	"app/config":                      {e2e: []string{"app", "cmd/chant"}},
	"app/demo":                        {moved: []string{"app/demo"}},
	"app/internal/server/httpd":       {e2e: []string{"app", gitea}},
	"app/internal/server/pages":       {e2e: []string{"app", "app/internal/server/httpd", gitea}},
	"app/internal":                    {e2e: []string{stages, "app/cli", scenarios, soundness}},
	"app/internal/dev":                {},
	"app/internal/dev/browsertest":    {e2e: []string{"app/internal/server/httpd", "app/internal/install/setup", gitea}},
	"app/internal/dev/dist":           {e2e: []string{"app/internal/dev/dist"}},
	"app/internal/dev/servertest":     {e2e: []string{"app", conformance, scenarios, soundness}},
	"app/internal/install":            {e2e: []string{"cmd/chant"}},
	"app/internal/install/exercise":   {e2e: []string{"cmd/chant"}, moved: []string{"app/internal/install/exercise", gitea}},
	"app/internal/install/onboarding": {e2e: []string{"app/internal/install/setup"}, moved: []string{"app", gitea}},
	"app/internal/install/pipeline":   {e2e: []string{"cmd/chant", pipelines}, moved: []string{pipelines}},
	"app/internal/install/scaffold":   {e2e: []string{"cmd/chant", histories}},
	"app/internal/install/setup":      {e2e: []string{"app", "app/internal/install/setup"}, moved: []string{gitea}},
	"app/internal/kinds":              {e2e: []string{"app/cli", "app/internal/kinds/*"}},
	"app/internal/kinds/kubectl":      {e2e: []string{"app/cli"}, moved: []string{"app/cli", "app/internal/kinds/kubectl"}},
	"app/internal/loop":               {e2e: []string{"app", "app/cli", conformance, scenarios, histories}},
	"app/internal/mergestatus":        {e2e: []string{"app", "app/cli", conformance, scenarios, histories}},
	"app/internal/server":             {e2e: []string{"app", scenarios, gitea}},
	"app/internal/stages":             {e2e: []string{stages, "app/cli", "cmd/chant", scenarios, soundness, histories}},
	"app/internal/stages/deploying":   {e2e: []string{stages, "app/cli", "cmd/chant"}, moved: []string{"cmd/chant"}},
	"app/internal/stages/executor":    {e2e: []string{stages, "app/cli", "cmd/chant", scenarios, soundness}, moved: []string{soundness}},
	"app/internal/stages/recovery":    {e2e: []string{"cmd/chant", soundness}, moved: []string{soundness}},
	"cmd":                             {e2e: []string{"cmd/chant"}},
	"comments":                        {e2e: []string{"app", "app/cli", "cmd/chant", conformance, scenarios, histories}},
	"engine":                          {e2e: []string{stages, "app/cli", "cmd/chant", scenarios}},
	"engine/drivers":                  {e2e: []string{stages, "app/internal/e2e/processes", "cmd/chant", soundness}},
	"engine/drivers/exec":             {e2e: []string{"engine/drivers/terraform", soundness}},
	"engine/drivers/terraform":        {e2e: []string{"engine/drivers/terraform", "cmd/chant"}, moved: driver},
	"engine/drivers/testenv":          {e2e: []string{everything}},
	"forges":                          {e2e: []string{conformance}, moved: []string{conformance}},
	"forges/forgejo":                  {e2e: []string{"forges/forgejo", conformance, gitea}, moved: []string{conformance}},
	"forges/forgetest":                {e2e: []string{"app", conformance, scenarios}, moved: []string{conformance, "forges/forgetest"}},
	"sql":                             {e2e: []string{"app", soundness}},
	"webhooks":                        {e2e: []string{"webhooks/*", conformance}, moved: []string{conformance}},
}
