package login

// The approximate memory, in bytes, that parts of a decoded value need besides their texts.
const (
	valueOverhead = 40  // an interface and the header that it points to
	mapOverhead   = 336 // a map with up to eight entries
	entryOverhead = 48  // an entry of a larger map, with the map's free slots
)

// decodedSize estimates the memory of a value that was decoded from a client's message. It can be a hundred times the value's
// size in the message.
func decodedSize(value any) int {
	size := valueOverhead
	switch v := value.(type) {
	case string:
		size += len(v)
	case []byte:
		size += len(v)
	case []any:
		for _, item := range v {
			size += decodedSize(item)
		}
	case map[string]any:
		size += max(mapOverhead, len(v)*entryOverhead)
		for key, item := range v {
			size += len(key) + decodedSize(item)
		}
	}
	return size
}
