using System.Runtime.CompilerServices;
using Broker.Client.Metadata;

namespace Broker.Client.Producing;

/// <summary>
/// The records that one call of an exactly-once handler has sent to its own cluster, in call order. They stay in
/// memory, so a failed call leaves nothing to abort. Thread-safe.
/// </summary>
internal sealed class CallOutput(MetadataCache cluster)
{
    private readonly Lock _lock = new();
    private readonly List<StrongBox<OutgoingRecord?>> _records = [];

    public MetadataCache Cluster => cluster;

    /// <summary>The records whose sends have succeeded.</summary>
    public OutgoingRecord[] ToArray()
    {
        lock (_lock)
            return [.. _records.Where(each => each.Value is not null).Select(each => each.Value.GetValueOrDefault())];
    }

    /// <summary>Copies the record. Its position has no offset, and a partition only if the sender chose it.</summary>
    /// <param name="fields">Supplies the key and value later. The record takes its place in the order now.</param>
    public async Task<RecordPosition> AddAsync(
        RecordAdmission sender, OutgoingRecord record, Task<SerializedFields>? fields, CancellationToken token)
    {
        StrongBox<OutgoingRecord?> place = new();
        lock (_lock)
            _records.Add(place);
        record = await sender.PrepareAsync(record.Copy() with { Ack = null }, fields, token).ConfigureAwait(false);
        lock (_lock)
            place.Value = record;
        return new(new(record.Topic, record.Partition ?? -1), new(-1));
    }
}
