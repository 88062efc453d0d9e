//go:build e2e || soak

package testenv

import (
	"net/http"
	"strings"
	"testing"
)

func TestMotoStoresObjectsAndLocks(t *testing.T) {
	m := StartMoto(t)
	m.Bucket(t, "state")
	m.S3(t, http.MethodPut, "state/a/b", "content")
	if status, body := m.S3(t, http.MethodGet, "state/a/b", ""); status != http.StatusOK || string(body) != "content" {
		t.Errorf("the object is %d %q", status, body)
	}
	m.LockTable(t, "locks")
	if got := m.Call(t, "dynamodb", "DynamoDB_20120810.DescribeTable", `{"TableName": "locks"}`); !strings.Contains(string(got), "LockID") {
		t.Errorf("the table is %s", got)
	}
}
