// Package awsenv configures AWS clients from one credential set. The SDK's own loader is not
// used, because it reads the process's environment and home directory.
package awsenv

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// Vars are the variables of a credential set.
type Vars map[string]string

// Parse reads KEY=VALUE pairs.
func Parse(pairs []string) Vars {
	vars := Vars{}
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		vars[name] = value
	}
	return vars
}

// regionName matters because a region becomes part of a host name.
var regionName = regexp.MustCompile(`^[a-z]{2,4}(-[a-z]+)+-\d+$`)

// Region returns a step's region or, if that is empty, the default.
func (v Vars) Region(region string) string {
	return cmp.Or(region, v["AWS_REGION"], v["AWS_DEFAULT_REGION"])
}

// Config returns the configuration for a service, named as in AWS_ENDPOINT_URL_S3. region may
// be empty. Its errors are for users.
func (v Vars) Config(service, region string) (aws.Config, error) {
	c := aws.Config{Region: v.Region(region), BaseEndpoint: v.endpoint(service), RetryMaxAttempts: 8}
	if !regionName.MatchString(c.Region) {
		return c, fmt.Errorf(`%q is not an AWS region; set the step's "region", or AWS_REGION in the credentials`, c.Region)
	}
	var err error
	c.HTTPClient, err = v.httpClient()
	if err != nil {
		return c, err
	}
	provider, err := v.provider(c)
	c.Credentials = aws.NewCredentialsCache(provider)
	return c, err
}

func (v Vars) endpoint(service string) *string {
	if address := cmp.Or(v["AWS_ENDPOINT_URL_"+service], v["AWS_ENDPOINT_URL"]); address != "" {
		return &address
	}
	return nil
}

func (v Vars) httpClient() (*awshttp.BuildableClient, error) {
	client := awshttp.NewBuildableClient()
	if v["AWS_CA_BUNDLE"] == "" {
		return client, nil
	}
	roots := x509.NewCertPool()
	if bundle, err := os.ReadFile(v["AWS_CA_BUNDLE"]); err != nil || !roots.AppendCertsFromPEM(bundle) {
		return nil, errors.New("AWS_CA_BUNDLE does not name a readable file of PEM certificates")
	}
	return client.WithTransportOptions(func(t *http.Transport) {
		t.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}), nil
}

func (v Vars) provider(c aws.Config) (aws.CredentialsProvider, error) {
	switch {
	case v["AWS_ACCESS_KEY_ID"] != "":
		return credentials.NewStaticCredentialsProvider(v["AWS_ACCESS_KEY_ID"], v["AWS_SECRET_ACCESS_KEY"], v["AWS_SESSION_TOKEN"]), nil
	case v["AWS_WEB_IDENTITY_TOKEN_FILE"] != "":
		c.BaseEndpoint = v.endpoint("STS")
		return stscreds.NewWebIdentityRoleProvider(sts.NewFromConfig(c), v["AWS_ROLE_ARN"], stscreds.IdentityTokenFile(v["AWS_WEB_IDENTITY_TOKEN_FILE"]),
			func(o *stscreds.WebIdentityRoleOptions) {
				o.RoleSessionName = cmp.Or(v["AWS_ROLE_SESSION_NAME"], "chant")
			}), nil
	case v["AWS_CONTAINER_CREDENTIALS_FULL_URI"] != "":
		return endpointcreds.New(v["AWS_CONTAINER_CREDENTIALS_FULL_URI"], func(o *endpointcreds.Options) {
			o.HTTPClient, o.AuthorizationTokenProvider = c.HTTPClient, endpointcreds.TokenProviderFunc(v.containerToken)
		}), nil
	}
	return nil, errors.New("the credentials have no AWS identity; set AWS_ACCESS_KEY_ID, AWS_WEB_IDENTITY_TOKEN_FILE or AWS_CONTAINER_CREDENTIALS_FULL_URI. " +
		"For a profile, use the output of `aws configure export-credentials --format env`")
}

func (v Vars) containerToken() (string, error) {
	if file := v["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"]; file != "" {
		token, err := os.ReadFile(file)
		return strings.TrimSpace(string(token)), err
	}
	return v["AWS_CONTAINER_AUTHORIZATION_TOKEN"], nil
}
