-- What pages show of a repository's ledger, in named parts. Any row may be deleted at any time: the
-- index is then built again from the ledger.

-- +goose Up
CREATE TABLE ledger_index (
    repo_key TEXT NOT NULL,
    name TEXT NOT NULL,
    updated_at BIGINT NOT NULL,
    body BYTEA NOT NULL,
    PRIMARY KEY (repo_key, name)
);

-- +goose Down
DROP TABLE ledger_index;
