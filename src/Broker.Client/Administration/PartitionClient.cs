using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <summary>Looks up the offsets of partitions and elects their leaders. Thread-safe.</summary>
public sealed class PartitionClient
{
    private readonly AdminClient _admin;
    private readonly Func<Isolation, OffsetLookup> _lookup;

    internal PartitionClient(ClientOptions options, ConnectionPool pool, MetadataCache metadata, AdminClient admin)
    {
        _admin = admin;
        _lookup = isolation => new OffsetLookup(options, pool, metadata, isolation);
    }

    /// <summary>The offset of a position in each partition. A time after the last record gives the end.</summary>
    /// <exception cref="RequestException">A partition does not exist, or had no leader in time.</exception>
    public async Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        StartPosition position,
        Isolation isolation = Isolation.ReadUncommitted,
        CancellationToken token = default)
    {
        OptionChecks.Defined(isolation);
        OffsetLookup lookup = _lookup(isolation);
        TopicPartition[] all = [.. partitions.Distinct()];
        Offset[] offsets = await Task.WhenAll(all.Select(each => lookup.ResolveAsync(each, position, token)))
            .ConfigureAwait(false);
        return all.Zip(offsets).ToDictionary();
    }

    /// <summary>Moves leadership to the first replica of the given partitions, or of all for null.</summary>
    /// <returns>The partitions whose leader changed.</returns>
    /// <exception cref="RequestException">An election failed. The others were still attempted.</exception>
    public async Task<IReadOnlyList<TopicPartition>> ElectPreferredLeadersAsync(
        IEnumerable<TopicPartition>? partitions = null, CancellationToken token = default)
    {
        ElectLeadersRequest request = new() { TimeoutMs = _admin.TimeoutMs };
        if (partitions is null)
            request.TopicPartitions = null;
        foreach (var byTopic in (partitions ?? []).Distinct().GroupBy(each => each.Topic, each => each.Partition))
        {
            var topic = request.TopicPartitions!.Add();
            topic.Topic = byTopic.Key;
            topic.Partitions.AddRange(byTopic);
        }

        ElectLeadersResponse response = await _admin.TellAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, "leader election failed", null);
        List<TopicPartition> elected = [];
        foreach (var topic in response.ReplicaElectionResults)
        {
            foreach (var result in topic.PartitionResult.Where(each => each.ErrorCode != ErrorCode.ElectionNotNeeded))
            {
                TopicPartition partition = new(topic.Topic, result.PartitionId);
                AdminClient.ThrowIfFailed(result.ErrorCode, $"{partition}: election failed", result.ErrorMessage);
                elected.Add(partition);
            }
        }

        return elected;
    }
}
