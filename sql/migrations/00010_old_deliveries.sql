-- An index for deleting old deliveries.

-- +goose Up
CREATE INDEX deliveries_received ON deliveries (received_at);

-- +goose Down
DROP INDEX deliveries_received;
