//go:build e2e || soak

package setup_test

import (
	"os"
	"testing"

	"github.com/chant-bot/chant/sql/sqltest"
)

func TestMain(m *testing.M) { os.Exit(sqltest.Main(m)) }

func TestReplicasOnPostgreSQL(t *testing.T) { replicasNeedTheKey(t, sqltest.Postgres(t)) }
