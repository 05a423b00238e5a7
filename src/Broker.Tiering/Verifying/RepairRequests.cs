using System.Collections.Concurrent;
using System.Collections.Immutable;
using Broker.Metadata;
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
        PeerMethods.RepairBackup, Codec, Codec)
    {
        RequiredLevel = FeatureLevel.VerifiedBackups,
    };

    private volatile HashSet<Guid> _stored = [];
    private volatile Dictionary<PartitionId, ConcurrentQueue<RemoteEntry>> _tiered = [];
    private volatile bool _isErasing;

    /// <summary>Leaders should also replace the objects that hold deleted records.</summary>
    public bool IsErasing { get => _isErasing; set => _isErasing = value; }

    public void Replace(IReadOnlyList<NeededObject> lost)
    {
        _stored = [.. lost.Select(each => each.Stored?.Id).OfType<Guid>()];
        _tiered = lost.Where(each => each.Entry is not null).GroupBy(each => each.Partition, each => each.Entry!)
            .ToDictionary(group => group.Key, group => new ConcurrentQueue<RemoteEntry>(group));
    }

    public bool IsLost(BackupObject stored) => _stored.Contains(stored.Id);

    /// <summary>Removes and returns a lost tiered object of the partition, if there is one.</summary>
    public RemoteEntry? Take(PartitionId id) =>
        _tiered.TryGetValue(id, out var lost) && lost.TryDequeue(out RemoteEntry? entry) ? entry : null;

    private static byte[] Encode(IReadOnlyList<NeededObject> lost) =>
        BinaryFields.Encode(writer => writer.WriteList(lost, each => each.Write(writer)));

    private static ImmutableArray<NeededObject> Decode(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = BinaryFields.Reader(bytes);
        return reader.ReadList(() => NeededObject.Read(reader));
    }
}
