-- Marks a compressed body. Bodies compress well, and the forge waits until they are on the disk.

-- +goose Up
ALTER TABLE delivery_contents ADD COLUMN packed BOOLEAN NOT NULL DEFAULT FALSE;

-- +goose Down
ALTER TABLE delivery_contents DROP COLUMN packed;
