package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/chant-bot/chant/engine/drivers/testenv"
)

// rawRegion keeps the baseline's resources apart from chant's.
const rawRegion = "us-east-2"

// awsPeers is what a root with the AWS provider needs: moto, and the provider in a registry and in a mirror.
type awsPeers struct {
	dir       string
	moto      *testenv.Moto
	registry  *registry
	rawConfig string // path of the baseline's CLI configuration
}

func startAWS(ctx context.Context, b *bench) (*awsPeers, error) {
	aws := &awsPeers{}
	if err := aws.start(ctx, b); err != nil {
		aws.stop()
		return nil, err
	}
	return aws, nil
}

func (aws *awsPeers) start(ctx context.Context, b *bench) error {
	binary, noProvider := awsProvider()
	program, noMoto := testenv.Find("moto_server")
	err := errors.Join(noProvider, noMoto)
	if err != nil {
		return err
	}
	aws.dir, err = b.tempDir("aws")
	if err != nil {
		return err
	}
	aws.moto, err = testenv.RunMoto(ctx, program)
	if err != nil {
		return err
	}
	aws.registry, err = newRegistry(aws.dir, binary)
	if err != nil {
		return err
	}
	aws.rawConfig, err = mirrorConfig(aws.dir, aws.registry, binary)
	return err
}

func (aws *awsPeers) stop() {
	if aws.registry != nil {
		aws.registry.Close()
	}
	if aws.moto != nil {
		aws.moto.Stop()
	}
	_ = os.RemoveAll(aws.dir)
}

// serverEnv is chant's credentials for moto, or for a proxy in front of it.
func (aws *awsPeers) serverEnv(endpoint string) []string {
	return append((&testenv.Moto{URL: endpoint}).Env(), "SSL_CERT_FILE="+aws.registry.caFile)
}

// rawEnv is the same for the baseline.
func (aws *awsPeers) rawEnv(endpoint string) []string {
	return append((&testenv.Moto{URL: endpoint}).Env(), "AWS_REGION="+rawRegion, "TF_CLI_CONFIG_FILE="+aws.rawConfig)
}

// code makes roots of one parameter, which holds the value, and more configuration.
func (aws *awsPeers) code(more string, lockFile bool) rootCode {
	return func(root, value string) map[string]string {
		files := map[string]string{"main.tf": fmt.Sprintf(awsRoot, aws.registry.source, root, value) + more}
		if lockFile {
			files[".terraform.lock.hcl"] = aws.registry.lockFile
		}
		return files
	}
}

// parameter is an SSM parameter as the cloud has it.
type parameter struct {
	Value   string
	Version int
}

// parameterOf reads a root's parameter from moto itself, so that no proxy counts the call.
func (aws *awsPeers) parameterOf(ctx context.Context, region, root string) (parameter, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, aws.moto.URL, strings.NewReader(`{"Name": "/bench/`+root+`"}`))
	if err != nil {
		return parameter{}, err
	}
	// moto routes by the credential scope and does not check the signature.
	req.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=bench/20260101/"+region+"/ssm/aws4_request, SignedHeaders=host, Signature=0")
	req.Header.Set("Content-Type", "application/x-amz-json-1.1")
	req.Header.Set("X-Amz-Target", "AmazonSSM.GetParameter")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return parameter{}, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return parameter{}, fmt.Errorf("reading the parameter of %s in %s: %s", root, region, resp.Status)
	}
	var answer struct{ Parameter parameter }
	err = json.NewDecoder(resp.Body).Decode(&answer)
	return answer.Parameter, err
}

func awsProvider() (string, error) {
	mirror, err := testenv.FindProviders()
	if err != nil {
		return "", err
	}
	found, _ := filepath.Glob(filepath.Join(mirror, "*", "hashicorp", "aws", "*", platform, "terraform-provider-aws*"))
	if len(found) == 0 {
		return "", fmt.Errorf("%s has no AWS provider; remove it and run make tools", mirror)
	}
	return found[0], nil
}

// mirrorConfig gives the raw commands the provider already unpacked, so that init only links it.
func mirrorConfig(dir string, reg *registry, binary string) (string, error) {
	mirror, config := filepath.Join(dir, "mirror"), filepath.Join(dir, "terraformrc")
	version := filepath.Join(mirror, reg.source, reg.version)
	return config, errors.Join(os.MkdirAll(version, 0o700), os.Symlink(filepath.Dir(binary), filepath.Join(version, platform)),
		os.WriteFile(config, fmt.Appendf(nil, "provider_installation {\n  filesystem_mirror {\n    path = %q\n  }\n}\n", mirror), 0o600))
}
