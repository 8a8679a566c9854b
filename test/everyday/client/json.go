// Requests to the JSON gateway, over one HTTP/1.1 connection.
package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"strconv"
)

type object map[string]any

type jsonStore struct {
	*load
	transport *http.Transport
}

func newJSONStore(l *load, d *dialer) store {
	dial := func(ctx context.Context, _, address string) (net.Conn, error) { return d.dial(ctx, address) }
	return &jsonStore{l, &http.Transport{DialContext: dial, TLSClientConfig: l.tlsConfig(), MaxConnsPerHost: 1}}
}

func (s *jsonStore) rangeFrom(key string) object {
	return object{"key": []byte(key), "range_end": []byte(s.Data.end())}
}

func (s *jsonStore) put(ctx context.Context, key string, value []byte) error {
	return s.call(ctx, "kv/put", object{"key": []byte(key), "value": value}, &object{})
}

func (s *jsonStore) list(ctx context.Context, from string, limit, revision int64) (p page, err error) {
	request := s.rangeFrom(from)
	request["limit"], request["revision"] = limit, revision
	err = s.call(ctx, "kv/range", request, &p)
	return p, err
}

func (s *jsonStore) listInTxn(ctx context.Context, alsoPuts bool) (page, error) {
	operations := []object{{"request_range": s.rangeFrom(s.Data.key(0))}}
	if alsoPuts {
		operations = append(operations, object{"request_put": object{"key": []byte("txn")}})
	}
	var response struct {
		Responses [1]struct {
			Range page `json:"response_range"`
		}
	}
	err := s.call(ctx, "kv/txn", object{"success": operations}, &response)
	return response.Responses[0].Range, err
}

// watch supports only the events of puts.
func (s *jsonStore) watch() (nextEvents, error) {
	body, err := s.post(context.Background(), "watch", object{"create_request": s.rangeFrom(s.Data.key(0))})
	if err != nil {
		return nil, err
	}
	lines := bufio.NewReader(body)
	next := func() (entries []entry, err error) {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return nil, err
		}
		var response struct {
			Result struct {
				Canceled bool
				Events   []struct{ Kv entry }
			}
			Error any
		}
		err = s.decode(bytes.NewReader(line), &response)
		if response.Error != nil || response.Result.Canceled {
			return nil, fmt.Errorf("the watch ended: %s", line)
		}
		for _, event := range response.Result.Events {
			entries = append(entries, event.Kv)
		}
		return entries, err
	}
	_, err = next()
	return next, err
}

func (s *jsonStore) call(ctx context.Context, path string, request object, response any) error {
	body, err := s.post(ctx, path, request)
	if err != nil {
		return err
	}
	defer body.Close()
	return s.decode(body, response)
}

func (s *jsonStore) post(ctx context.Context, path string, message object) (io.ReadCloser, error) {
	text, err := json.Marshal(message)
	check(err)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.Endpoints[0]+"/v3/"+path, bytes.NewReader(text))
	check(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := s.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		reason, _ := io.ReadAll(response.Body)
		return nil, fmt.Errorf("%s: %s", response.Status, bytes.TrimSpace(reason))
	}
	return response.Body, nil
}

// decode replaces each value by its checksum as it arrives, and then parses the rest. Parsing the values with
// encoding/json would take longer than the servers take to send them, and would hide the difference between the servers.
func (s *jsonStore) decode(body io.Reader, response any) error {
	reader := bufio.NewReaderSize(body, chunkBytesMax+base64.StdEncoding.EncodedLen(s.Data.ValueBytes))
	var text, value []byte
	for {
		part, err := reader.ReadSlice('"')
		text = append(text, part...)
		if err == io.EOF {
			return json.Unmarshal(text, response)
		}
		if err != nil {
			return err
		}
		if !bytes.HasSuffix(text, []byte(`"value":"`)) {
			continue
		}
		if part, err = reader.ReadSlice('"'); err != nil {
			return err
		}
		if value, err = base64.StdEncoding.AppendDecode(value[:0], part[:len(part)-1]); err != nil {
			return err
		}
		text = strconv.AppendUint(text[:len(text)-1], uint64(crc32.ChecksumIEEE(value)), 10)
	}
}
