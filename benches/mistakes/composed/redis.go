package main

import (
	"encoding/json"
	"time"

	"github.com/gomodule/redigo/redis"

	"example.org/mistakes/internal/app"
	db "example.org/mistakes/internal/store"
)

type redisStore struct{ hasInbox bool }

func entryOf(queue string, order Order) []byte {
	return app.Must(json.Marshal(Entry{queue, string(order.json())}))
}

func (s redisStore) Place(order Order, due time.Time, takesStock bool, next string) (bool, error) {
	script := `if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end `
	if s.hasInbox {
		script = `if redis.call('SADD', 'inbox', ARGV[1]) == 0 then return 0 end `
	}
	script += `redis.call('HSET', KEYS[1], 'status', 'placed', 'amount', ARGV[2], 'paid', 0) redis.call('ZADD', 'due', ARGV[3], ARGV[1]) `
	if takesStock {
		script += `redis.call('DECR', 'stock') `
	}
	if next != "" {
		script += `redis.call('SADD', 'outbox', ARGV[4]) `
	}
	return redis.Bool(db.Do("EVAL", script+"return 1", 1, "order:"+order.ID, order.ID, order.Amount, due.Unix(), entryOf(next, order)))
}

func (redisStore) TakeStock() error {
	_, err := db.Do("DECR", "stock")
	return err
}

func (redisStore) Status(id string) (string, error) {
	return redis.String(db.Do("HGET", "order:"+id, "status"))
}

func (redisStore) Pay(order Order, hasInvoice, again bool) (string, bool, error) {
	script := `local old = redis.call('HGET', KEYS[1], 'status') `
	if !again {
		script += `if old ~= 'placed' then return old end `
	}
	script += `redis.call('HSET', KEYS[1], 'status', 'paid') redis.call('HINCRBY', KEYS[1], 'paid', ARGV[2]) redis.call('ZREM', 'due', ARGV[1]) `
	if hasInvoice {
		script += `redis.call('SADD', 'outbox', ARGV[3]) `
	}
	old, err := redis.String(db.Do("EVAL", script+"return old", 1, "order:"+order.ID, order.ID, order.Amount, entryOf("invoices", order)))
	if old == "placed" {
		return "paid", true, err
	}
	return old, false, err
}

func (redisStore) Cancel(id string, releasesStock bool) (string, error) {
	script := `if redis.call('HGET', KEYS[1], 'status') == 'placed' then redis.call('HSET', KEYS[1], 'status', 'cancelled') `
	if releasesStock {
		script += `redis.call('INCR', 'stock') `
	}
	return redis.String(db.Do("EVAL", script+`redis.call('ZREM', 'due', ARGV[1]) end return redis.call('HGET', KEYS[1], 'status')`, 1, "order:"+id, id))
}

func (redisStore) Claim(now time.Time, lease time.Duration) (orders []Order, err error) {
	const script = `local found = {} for _, id in ipairs(redis.call('ZRANGEBYSCORE', 'due', 0, ARGV[1])) do redis.call('ZADD', 'due', ARGV[2], id)
		found[#found + 1] = id found[#found + 1] = redis.call('HGET', 'order:' .. id, 'amount') end return found`
	values, err := redis.Values(db.Do("EVAL", script, 0, now.Unix(), now.Add(lease).Unix()))
	for err == nil && len(values) > 0 {
		var order Order
		values, err = redis.Scan(values, &order.ID, &order.Amount)
		orders = append(orders, order)
	}
	return orders, err
}

func (redisStore) Outbox() ([]Entry, error) {
	members, err := redis.ByteSlices(db.Do("SMEMBERS", "outbox"))
	entries := make([]Entry, len(members))
	for index, member := range members {
		app.Check(json.Unmarshal(member, &entries[index]))
	}
	return entries, err
}

func (redisStore) MarkSent(entry Entry) error {
	_, err := db.Do("SREM", "outbox", app.Must(json.Marshal(entry)))
	return err
}

func (redisStore) Add(id, name string, amount int, isOnce bool) error {
	script := `local isNew = redis.call('SADD', 'counted', ARGV[1]) == 1 `
	if isOnce {
		script += `if not isNew then return 0 end `
	}
	_, err := db.Do("EVAL", script+`return redis.call('INCRBY', KEYS[1], ARGV[2])`, 1, "total:"+name, id, amount)
	return err
}

func (redisStore) SetLatest(customer string, amount int, version int64) error {
	const script = `if tonumber(redis.call('HGET', KEYS[1], 'version') or 0) <= tonumber(ARGV[2]) then
		redis.call('HSET', KEYS[1], 'amount', ARGV[1], 'version', ARGV[2]) end return 1`
	_, err := db.Do("EVAL", script, 1, "latest:"+customer, amount, version)
	return err
}
