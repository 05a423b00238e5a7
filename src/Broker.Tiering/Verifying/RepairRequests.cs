using System.Collections.Immutable;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

/// <summary>
/// The lost objects that this broker should upload again if it leads their partitions. The metadata leader repeats them
/// for as long as the latest point needs them. Thread-safe.
/// </summary>
internal sealed class RepairRequests
{
    private static readonly PeerCodec<IReadOnlyList<NeededObject>> Codec =
        new(lost => Encode(lost), bytes => Decode(bytes));

    /// <summary>The response has the tiered objects whose records are on the broker's disk.</summary>
    public static readonly PeerCall<IReadOnlyList<NeededObject>, IReadOnlyList<NeededObject>> Call = new(
        PeerMethods.RepairBackup, Codec, Codec);

    private readonly Lock _gate = new();
    private volatile HashSet<Guid> _stored = [];
    private Dictionary<PartitionId, Queue<NeededObject>> _tiered = [];
    private Dictionary<NeededObject, int> _attempts = [];
    private volatile bool _isErasing;

    /// <summary>Leaders should also replace the objects that hold deleted records.</summary>
    public bool IsErasing { get => _isErasing; set => _isErasing = value; }

    public void Replace(IReadOnlyList<NeededObject> lost)
    {
        _stored = [.. lost.Select(each => each.Stored?.Id).OfType<Guid>()];
        lock (_gate)
        {
            _attempts = lost.Distinct().ToDictionary(each => each, _attempts.GetValueOrDefault);

            // A repair that keeps failing must not block the others, and an object's repair needs its page.
            _tiered = lost.Where(each => each.Entry is not null)
                .OrderBy(each => (_attempts[each], -each.Entry!.Level)).GroupBy(each => each.Partition)
                .ToDictionary(group => group.Key, group => new Queue<NeededObject>(group));
        }
    }

    public bool IsLost(BackupObject stored) => _stored.Contains(stored.Id);

    /// <summary>Removes and returns a lost tiered object of the partition, if there is one.</summary>
    public RemoteEntry? Take(PartitionId id)
    {
        lock (_gate)
        {
            if (!_tiered.TryGetValue(id, out var lost) || !lost.TryDequeue(out NeededObject? next))
                return null;

            _attempts[next]++;
            return next.Entry;
        }
    }

    private static byte[] Encode(IReadOnlyList<NeededObject> lost) =>
        BinaryFields.Encode(writer => writer.WriteList(lost, each => each.Write(writer)));

    private static ImmutableArray<NeededObject> Decode(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return reader.ReadList(() => NeededObject.Read(reader));
    }
}
