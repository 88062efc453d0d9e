package testenv

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Region is the AWS region of a Moto.
const Region = "us-east-1"

const accessKey = "moto-access-key"

// Moto is an AWS emulator on loopback.
type Moto struct {
	URL string

	cmd   *exec.Cmd
	stdin io.Closer
}

// StartMoto runs a Moto until the test ends.
func StartMoto(t testing.TB) *Moto {
	t.Helper()
	m, err := RunMoto(t.Context(), Program(t, "moto_server"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(m.Stop)
	return m
}

// untilEOF stops the server even when the test process is killed.
const untilEOF = `"$@" </dev/null & exec 2>&-; read -r _; kill $!; wait`

var listening = regexp.MustCompile(`Running on (http://127\.0\.0\.1:\d+)`)

// RunMoto runs moto_server on a free port until Stop.
func RunMoto(ctx context.Context, program string) (*Moto, error) {
	m := &Moto{cmd: exec.CommandContext(context.WithoutCancel(ctx), "/bin/sh", "-c", untilEOF, "sh", program, "-H", "127.0.0.1", "-p", "0")}
	m.cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "AWS_EC2_METADATA_DISABLED=true", "MOTO_EC2_LOAD_DEFAULT_AMIS=false"}
	log, err := m.cmd.StderrPipe()
	if err != nil {
		return nil, err
	}
	m.stdin, err = m.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := m.cmd.Start(); err != nil {
		return nil, err
	}
	timeout := time.AfterFunc(3*time.Minute, func() { _ = m.stdin.Close() })
	defer timeout.Stop()
	var output strings.Builder
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if match := listening.FindStringSubmatch(lines.Text()); match != nil {
			m.URL = match[1]
			go func() { _, _ = io.Copy(io.Discard, log) }()
			return m, nil
		}
		fmt.Fprintln(&output, lines.Text())
	}
	m.Stop()
	return nil, fmt.Errorf("%s did not start:\n%s", program, &output)
}

// Stop ends the server and waits for it.
func (m *Moto) Stop() {
	_ = m.stdin.Close()
	_ = m.cmd.Wait()
}

// Env returns the KEY=VALUE pairs that point an AWS client at this server only.
func (m *Moto) Env() []string {
	return []string{
		"AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=" + accessKey, "AWS_SECRET_ACCESS_KEY=moto-secret-key",
		"AWS_REGION=" + Region, "AWS_ENDPOINT_URL=" + m.URL, "AWS_ENDPOINT_URL_STS=" + m.URL,
	}
}

// Bucket creates an S3 bucket.
func (m *Moto) Bucket(t testing.TB, name string) {
	t.Helper()
	if status, body := m.S3(t, http.MethodPut, name, ""); status != http.StatusOK {
		t.Fatalf("creating bucket %s: %d %s", name, status, body)
	}
}

// LockTable creates a DynamoDB table for the S3 backend's dynamodb_table.
func (m *Moto) LockTable(t testing.TB, name string) {
	t.Helper()
	m.Call(t, "dynamodb", "DynamoDB_20120810.CreateTable", fmt.Sprintf(`{"TableName": %q, "BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": "LockID", "KeyType": "HASH"}],
		"AttributeDefinitions": [{"AttributeName": "LockID", "AttributeType": "S"}]}`, name))
}

// S3 sends a request for "bucket" or "bucket/key".
func (m *Moto) S3(t testing.TB, method, path, body string) (status int, response []byte) {
	t.Helper()
	return m.send(t, "s3", method, path, body, http.Header{"Content-Type": {"application/octet-stream"}})
}

// Call runs an operation of a JSON service, such as "ssm", "AmazonSSM.GetParameter".
// The operation must succeed.
func (m *Moto) Call(t testing.TB, service, target, body string) []byte {
	t.Helper()
	status, response := m.send(t, service, http.MethodPost, "", body,
		http.Header{"Content-Type": {"application/x-amz-json-1.0"}, "X-Amz-Target": {target}})
	if status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", target, body, status, response)
	}
	return response
}

func (m *Moto) send(t testing.TB, service, method, path, body string, header http.Header) (int, []byte) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, m.URL+"/"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	// moto routes by the credential scope and does not check the signature.
	header.Set("Authorization", fmt.Sprintf("AWS4-HMAC-SHA256 Credential=%s/20260101/%s/%s/aws4_request, SignedHeaders=host, Signature=0", accessKey, Region, service))
	req.Header = header
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, response
}
