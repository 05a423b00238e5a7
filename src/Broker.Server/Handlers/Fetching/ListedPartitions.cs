using System.Runtime.InteropServices;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Partitions;
using Broker.Server.Services.Fetching;
using Broker.Storage;

namespace Broker.Server.Handlers.Fetching;

/// <summary>A partition of a Fetch request. The isolation level belongs to the request, and is not set here.</summary>
internal record struct ListedPartition(FetchKey Key, FetchPosition Position, int MaxBytes);

/// <summary>
/// Collects the partitions of a Fetch request while it is decoded, in place of its topics. A client without sessions
/// lists all of them in each request, and an object for each would be the main cost. Disposing returns it to the pool.
/// </summary>
internal sealed class ListedPartitions(StripedPool<ListedPartitions> pool)
    : IPartSink<FetchRequest.FetchTopic>, IPartSink<FetchRequest.FetchPartition>, IDisposable
{
    private const int MaxKept = 4096;

    private readonly List<ListedPartition> _partitions = [];

    /// <summary>The partitions before this index have their topic.</summary>
    private int _named;

    /// <summary>In the order of the request.</summary>
    public ReadOnlySpan<ListedPartition> All => CollectionsMarshal.AsSpan(_partitions);

    public void Take(FetchRequest.FetchPartition part)
    {
        // Filled in place, because copying so large a struct would cost as much as decoding it.
        CollectionsMarshal.SetCount(_partitions, _partitions.Count + 1);
        ref ListedPartition added = ref CollectionsMarshal.AsSpan(_partitions)[^1];
        added.Key = new FetchKey(Name: "", Topic: default, part.Partition);
        added.Position = new FetchPosition(
            new Offset(part.FetchOffset), new Term(part.CurrentLeaderEpoch), new Term(part.LastFetchedEpoch), false);
        added.MaxBytes = Math.Max(0, part.PartitionMaxBytes);
    }

    public void Take(FetchRequest.FetchTopic part)
    {
        foreach (ref ListedPartition each in CollectionsMarshal.AsSpan(_partitions)[_named..])
            each.Key = new FetchKey(part.Topic, part.TopicId, each.Key.Index);
        _named = _partitions.Count;
    }

    public void AddTo(FetchRound round, bool readCommitted)
    {
        foreach (ref readonly ListedPartition each in All)
            round.Add().Ask(each.Key, each.Position with { ReadCommitted = readCommitted }, each.MaxBytes);
    }

    public void Dispose()
    {
        _partitions.Clear();
        _named = 0;
        if (_partitions.Capacity <= MaxKept)
            pool.TryAdd(this);
    }
}
