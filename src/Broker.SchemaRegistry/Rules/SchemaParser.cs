using System.Collections.Concurrent;
using Broker.SchemaRegistry.State;
using Broker.Schemas;
using Broker.Storage;

namespace Broker.SchemaRegistry.Rules;

/// <summary>Parses schemas with their references, and keeps the recently used ones. Thread-safe.</summary>
internal sealed class SchemaParser(long maxBytes)
{
    private readonly ConcurrentDictionary<int, Entry> _cache = [];
    private readonly Lock _gate = new();
    private long _bytes;
    private long _insertions;

    /// <summary>Cheap. Null if the schema would have to be parsed.</summary>
    public ParsedSchema? Find(StoredSchema schema)
    {
        // A draft may have given the id to another schema, and then lost the race for the log.
        if (!_cache.TryGetValue(schema.Id, out Entry? entry) || entry.Hash != schema.Hash)
            return null;
        entry.UsedAt = Volatile.Read(ref _insertions);
        return entry.Parsed;
    }

    /// <exception cref="RegistryException">This build cannot parse the stored text.</exception>
    public ParsedSchema Get(RegistryState state, StoredSchema schema)
    {
        if (Find(schema) is { } cached)
            return cached;

        ParsedSchema parsed = Parse(state, schema.Format, schema.ReadText(), schema.References);
        lock (_gate)
        {
            Evict(schema.Id);
            long limit = HeapPressure.OfProcess.Scale(maxBytes, maxDivisor: 4);
            if (_bytes + parsed.EstimatedBytes > limit)
            {
                foreach ((int id, _) in _cache.ToArray().OrderBy(each => each.Value.UsedAt))
                {
                    if (_bytes + parsed.EstimatedBytes > limit * 3 / 4)
                        Evict(id);
                }
            }

            _cache[schema.Id] = new Entry(schema.Hash, parsed) { UsedAt = ++_insertions };
            _bytes += parsed.EstimatedBytes;
        }

        return parsed;
    }

    /// <exception cref="RegistryException">The schema is invalid, or exceeds a limit.</exception>
    public static ParsedSchema Parse(
        RegistryState state, SchemaFormat format, string text, IReadOnlyList<StoredReference> references)
    {
        try
        {
            return ParsedSchema.Parse(format, text, Closure(state, references));
        }
        catch (SchemaException invalid)
        {
            throw Invalid(invalid.Message);
        }
    }

    public static RegistryException Invalid(string reason) =>
        new(RegistryException.InvalidSchema, $"Invalid schema: {reason}");

    // Breadth first, so that of two references with one name the nearer one counts.
    private static List<NamedSchema> Closure(RegistryState state, IReadOnlyList<StoredReference> references)
    {
        List<NamedSchema> closure = [];
        HashSet<string> names = [];
        Queue<StoredReference> pending = new(references);
        long bytes = 0;
        while (pending.TryDequeue(out StoredReference? reference))
        {
            if (!names.Add(reference.Name))
                continue;

            // A waiting registration can outlast a schema that it refers to.
            StoredSchema schema = state.Schemas.GetValueOrDefault(reference.Id)
                ?? throw Candidate.MissingReference(reference.Name, reference.Subject, reference.Version);
            if (names.Count > SchemaLimits.MaxReferences || (bytes += schema.Length) > SchemaLimits.MaxTotalBytes)
            {
                throw Invalid($"its direct and indirect references exceed {SchemaLimits.MaxReferences} schemas or "
                    + $"{SchemaLimits.MaxTotalBytes} bytes.");
            }

            closure.Add(new NamedSchema(reference.Name, schema.ReadText()));
            Array.ForEach(schema.References, pending.Enqueue);
        }

        return closure;
    }

    private void Evict(int id)
    {
        if (_cache.TryRemove(id, out Entry? entry))
            _bytes -= entry.Parsed.EstimatedBytes;
    }

    private sealed record Entry(UInt128 Hash, ParsedSchema Parsed)
    {
        public long UsedAt { get; set; }
    }
}
